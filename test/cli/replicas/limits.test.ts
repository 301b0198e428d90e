import { describe, expect, it } from '@jest/globals'
import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { setImmediate } from 'node:timers/promises'
import { BehaviorSubject, of, VirtualTimeScheduler } from 'rxjs'
import { nodeId } from '../../../src/raft/ids.js'
import { accessOf } from '../../../streams/replica/admin/access.js'
import type { Answers, Caller } from '../../../streams/replica/admin/answers.js'
import { follow, maxWaiting } from '../../../streams/replica/admin/follow.js'
import { storeLines } from '../../../streams/products/store/admin/storeLines.js'
import { adminFrame, done, elsewhere, type Ending, maxRequestBytes } from '../../../streams/replica/admin/protocol.js'
import { type Administered, raftAnswers } from '../../../streams/replica/admin/raftAnswers.js'
import { maxCallers, serveAdmin, stallMs } from '../../../streams/replica/admin/serve.js'
import { showState } from '../../../streams/replica/admin/showState.js'
import { frameOf, frameType } from '../../../streams/network/tcp/frame.js'
import { tableFrom } from '../../../streams/store.js'
import { type ReplicaState, wholeStateChange } from '../../../src/products/store/log/replica.js'
import { closeAll, start as startServer } from '../../network/tcp/cluster.js'
import { start } from './site.js'
import { storeNotation } from '../../../streams/products/store/admin/storeNotation.js'

const welcome = { id: nodeId('n1'), cluster: 'shop' }

/** Virtual time, in which promises and streams settle after each step. */
class Time extends VirtualTimeScheduler {
  async pass(ms: number): Promise<void> {
    for (const end = this.frame + ms; this.frame < end;) {
      this.maxFrames = this.frame + 500
      this.flush()
      this.frame = this.maxFrames
      await setImmediate()
    }
  }
}

/** The port of a replica, whose sockets are streams in the memory. */
const portOf = (answers: Answers, secret?: string) => {
  const time = new Time()
  const access = () => accessOf({ ...welcome, secret }, { voters: [welcome.id], learners: [] })
  const admit = serveAdmin({ welcome, access, answers, events: { holds: () => undefined }, scheduler: time })
  const call = (remoteAddress: string | undefined, isReading = true) => {
    const got: Buffer[] = []
    const write = (chunk: Buffer, _: unknown, taken: () => void): void => {
      if (!isReading) return
      got.push(chunk)
      taken()
    }
    const socket = Object.assign(new Duplex({ read: () => undefined, write }), { remoteAddress })
    // oxlint-disable-next-line typescript/no-unsafe-class-instance-assignment -- it stands for a socket
    return { socket, rejection: admit(socket as Socket, () => true), text: () => Buffer.concat(got).toString() }
  }
  return { time, call }
}

describe('the port of a replica', () => {
  it.each([
    ['127.0.0.1', true],
    ['::1', true],
    ['::ffff:127.0.0.1', true],
    ['192.0.2.1', false],
    ['::ffff:192.0.2.1', false],
    [undefined, false],
  ])('without a secret, answers a caller at %s: %s', (address, isAnswered) => {
    const { rejection, text } = portOf({}).call(address)
    expect([rejection === null, text() !== '']).toEqual([isAnswered, isAnswered])
    expect(portOf({}, 'a secret').call(address).rejection).toBeNull()
  })

  it.each(['', '{', 'null', '{"_tag":"constructor"}', '{"_tag":"State","path":[],"range":{"limit":-1},"isStale":true}'])(
    'refuses the request %j',
    async (request) => {
      const { time, call } = portOf({})
      const { socket, text } = call('::1')
      socket.push(frameOf(frameType.admin, Buffer.from(request)))
      await time.pass(1_000)
      expect(text()).toContain('NotUnderstood')
    },
  )

  it('hangs up at the length of a request that is too long, and survives an answer that throws', async () => {
    const { time, call } = portOf({ Status: () => Promise.reject(new Error('a bug')) })
    const [long, failing] = [call('::1'), call('::1')]
    long.socket.push(Buffer.from(Uint32Array.of(maxRequestBytes + 1).buffer))
    failing.socket.push(adminFrame({ _tag: 'Status' }))
    await time.pass(1_000)
    expect([long.socket.destroyed, failing.text()]).toEqual([true, expect.stringContaining('a bug')])
  })

  it.each([
    ['ask nothing', null, 0],
    ['do not read', 'Backup', maxCallers],
    ['do not hang up', 'Status', 0],
  ] as const)('takes back the places of callers that %s', async (_, _tag, expected) => {
    let pieces = 0
    const Backup: Answers['Backup'] = async (_request, { write }) => {
      for (;;) await write(new Uint8Array(1 << 17).fill(++pieces))
    }
    const { time, call } = portOf({ Backup, Status: () => done() })
    for (const { socket } of Array.from({ length: maxCallers }, () => call('::1', false)))
      if (_tag !== null) socket.push(adminFrame({ _tag }))
    await time.pass(stallMs - 2_000)
    expect([call('::1').rejection?.code, pieces]).toEqual(['limit', expected])
    await time.pass(4_000)
    expect(call('::1').rejection).toBeNull()
  })

  it('writes one piece a turn, however fast the caller reads', async () => {
    const { time, call } = portOf({
      Backup: (_, { write }) =>
        write('first')
          .then(() => write('second'))
          .then(() => done()),
    })
    const { socket, text } = call('::1')
    socket.push(adminFrame({ _tag: 'Backup' }))
    await setImmediate()
    expect(text()).toMatch(/first$/)
    await time.pass(1_500)
    expect(text()).toContain('second')
  })
})

describe('an answer', () => {
  const stalled: Caller = { signal: new AbortController().signal, write: () => new Promise(() => undefined), log: () => undefined }
  const following = (ending: Ending | null) => {
    const [time, replica$] = [new Time(), new BehaviorSubject({ appliedIndex: 1 } as ReplicaState)]
    const request = { _tag: 'Follow', prefix: '', withPatches: false } as const
    return {
      time,
      replica$,
      ended: follow({ ...storeLines(replica$, request), unfit: () => Promise.resolve(ending), scheduler: time }, stalled),
    }
  }

  it.each(['table', 'record'])('has a large %s in short pieces', async (name) => {
    const record = Object.fromEntries(Array.from({ length: 3_000 }, (_, i) => [`k${i}`, 'x'.repeat(100)]))
    const state = { table: tableFrom(Object.entries(record)), record: { a: { b: { c: { record } } } } }
    const lengths: number[] = []
    const request = { _tag: 'State', path: [name], range: name === 'table' ? { limit: null } : {}, isStale: true } as const
    await showState(
      { state, appliedIndex: 1, version: 1 },
      request,
      ({ length }) => Promise.resolve(void lengths.push(length)),
      storeNotation,
    )
    expect(lengths.length).toBeGreaterThan(4)
    expect(Math.max(...lengths)).toBeLessThan(66_000)
  })

  it('keeps only so many commands for a slow reader', async () => {
    const { replica$, ended } = following(null)
    const replica = {
      changes: [{ ...wholeStateChange(1, 1, {}), command: { type: 'a/b', payload: 'x'.repeat(maxWaiting / 2) } }],
    } as unknown as ReplicaState
    replica$.next(replica)
    expect(replica$.observed).toBe(true)
    replica$.next(replica)
    expect([await ended, replica$.observed]).toMatchObject([{ reason: 'TooSlow' }, false])
  })

  it('does not look like a quiet cluster at a replica that is cut off', async () => {
    const { time, ended } = following(elsewhere('NoLeader', ''))
    await time.pass(6_000)
    expect(await ended).toMatchObject({ _tag: 'Refused', reason: 'NoLeader' })
  })

  it('is one backup at a time', async () => {
    const replica = { raft: welcome, readIndex: () => of({ _tag: 'Read' }), backup: () => [Uint8Array.of(1)], scheduler: new Time() }
    const { Backup } = raftAnswers(replica as unknown as Administered)
    await expect(Backup!({ _tag: 'Backup' }, { ...stalled, write: () => Promise.reject(new Error('left')) })).rejects.toThrow('left')
    const [first, second] = [1, 2].map(() => Backup!({ _tag: 'Backup' }, { ...stalled, write: () => Promise.resolve() }))
    expect([await first, await second]).toMatchObject([{ _tag: 'Done' }, { reason: 'BackupRunning' }])
  })
})

describe('the command', () => {
  it('says what is wrong at a port that does not know it, as that of a former release', async () => {
    const { address } = await startServer('n1', {})
    const outcome = await start({}, `status --replicas 127.0.0.1:${address.port}`).ended.finally(closeAll)
    expect(outcome).toMatchObject({ reason: 'NotUnderstood', message: expect.stringContaining('upgrade it') })
  })

  it('names the remedy at a replica whose welcome is that of an older release', async () => {
    const server = createServer((socket) => socket.once('data', () => socket.end(adminFrame(welcome as never))))
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const outcome = await start({}, `status --replicas 127.0.0.1:${(server.address() as AddressInfo).port}`).ended
    server.close()
    expect(outcome).toMatchObject({ reason: 'NotUnderstood', message: expect.stringContaining('command of that release') })
  })

  it('never repeats a dispatch whose answer is lost', async () => {
    let calls = 0
    const server = createServer((socket) => {
      calls++
      socket.once('data', () => socket.once('data', () => socket.destroy()).write(adminFrame({ ...welcome, slackMs: 0 })))
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const address = `127.0.0.1:${(server.address() as AddressInfo).port}`
    const outcome = await start({}, `dispatch a/b --replicas ${address},${address}`).ended.finally(() => server.close())
    expect([outcome.code, calls]).toEqual([3, 1])
  })
})
