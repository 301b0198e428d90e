import { describe, expect, it } from '@jest/globals'
import { concat, of, toArray } from 'rxjs'
import { kvBehaviours } from '../../../cli/lab/kv/behaviours.js'
import { ours } from '../../../cli/lab/load.js'
import { runVirtually } from '../../../cli/lab/run.js'
import type { Subject } from '../../../cli/lab/subject.js'
import { type Clerk, labNetwork, makeClerk, memoryPersister, startKvServer } from '../../../streams/lab.js'
import { kvMachine, KvRequest } from '../../../streams/products/lab/kv/state.js'
import { encodeCommand, encodeReply, isFrom, jsonOf, withoutCaller } from '../../../streams/products/lab/service/messages.js'
import { seeded } from '../../../streams/testing.js'
import { VirtualScheduler } from '../../../streams/base/time/heapScheduler.js'

const seed = Number(process.env['SEED'] ?? 1)

describe('the behaviours of a key/value service', () => {
  it.each(kvBehaviours)('$part $title ($name)', async (behaviour) => {
    const { failure, warnings } = await runVirtually(behaviour, ours, { seed })
    expect({ failure, warnings, SEED: seed }).toEqual({ failure: null, warnings: [], SEED: seed })
  })
})

type Start = Subject['startKvServer']
const requestIn = jsonOf(KvRequest)
const clerkRequest = (bytes: Uint8Array) => (isFrom('clerk', bytes) ? requestIn(new TextDecoder().decode(withoutCaller(bytes))) : null)

/** Each request is a new one to it, also one that comes again because its answer was lost. */
const withoutSessions: Start = (peers, me, persister, maxBytes, options) => {
  const server = startKvServer(peers, me, persister, maxBytes, options)
  return {
    kill: () => server.kill(),
    receive: (bytes) => {
      const request = clerkRequest(bytes)
      return server.receive(request === null ? bytes : encodeCommand({ ...request, clerk: options.random() }))
    },
  }
}

/** It answers reads with what it has applied, and asks no majority whether that is all. */
const readsItsMemory: Start = (peers, me, persister, maxBytes, options) => {
  const { codec, initial, step } = kvMachine
  const saved = persister.readSnapshot()
  let state = saved.length === 0 ? initial : codec.decode(saved)
  const make: (typeof options)['make'] = (ends, i, saved, applyCh, given) => {
    const next: (typeof applyCh)['next'] = (msg) => {
      state = msg.snapshotValid ? codec.decode(msg.snapshot) : step(state, requestIn(msg.command)!)[0]
      applyCh.next(msg)
    }
    return options.make(ends, i, saved, { ...applyCh, next }, given)
  }
  const server = startKvServer(peers, me, persister, maxBytes, { ...options, make })
  return {
    kill: () => server.kill(),
    receive: (bytes) => {
      const request = clerkRequest(bytes)
      return request?.op === 'Get' ? of(encodeReply(step(state, request)[1])) : server.receive(bytes)
    },
  }
}

const withoutSnapshots: Start = (peers, me, persister, _maxBytes, options) => startKvServer(peers, me, persister, null, options)

describe('mistakes that are found', () => {
  it.each([
    ['a write that comes twice happens twice', withoutSessions, 'KvUnreliable', /^client \d read ".*", but wrote "/],
    ['a minority answers reads', readsItsMemory, 'KvOneSplit', /^a minority answered$/],
    [
      'an old value is read',
      readsItsMemory,
      'KvShared',
      /^Not linearizable: of the \d+ operations of "shared \d", these \d+ allow no order/,
    ],
    ['the log is never replaced', withoutSnapshots, 'KvSnapshotSize', /^the persisted state of a server takes \d+ bytes, where 1000 were/],
  ])('%s', async (_title, start, name, found) => {
    const behaviour = kvBehaviours.find((known) => known.name === name)!
    const { failure } = await runVirtually(behaviour, { ...ours, startKvServer: start }, { seed: 1 })
    expect(failure).toMatch(found)
  })
})

describe('startKvServer and makeClerk', () => {
  const cluster = (): { readonly scheduler: VirtualScheduler; readonly clerk: Clerk } => {
    const scheduler = new VirtualScheduler()
    const options = { scheduler, random: seeded(1) }
    const network = labNetwork({ servers: 4, ...options })
    for (const me of [0, 1, 2]) {
      const server = startKvServer(network.ends(me).slice(0, 3), me, memoryPersister(), 1_000, options)
      network.serve(me, (request) => server.receive(request))
    }
    return { scheduler, clerk: makeClerk(network.ends(3).slice(0, 3), options) }
  }

  it('put, append and get; a key that is not there is an empty text', () => {
    const { scheduler, clerk } = cluster()
    const heard: string[][] = []
    concat(clerk.get('a'), clerk.put('a', 'x'), clerk.append('a', 'y'), clerk.get('a'))
      .pipe(toArray())
      .subscribe((answers) => heard.push(answers))
    scheduler.runUntil(5_000)
    expect(heard).toEqual([['', '', '', 'xy']])
  })

  it('a second call of the same clerk meanwhile fails, and the first goes on', () => {
    const { scheduler, clerk } = cluster()
    const heard: unknown[] = []
    clerk.put('a', 'x').subscribe(() => heard.push('put'))
    clerk.get('a').subscribe({ error: (error: unknown) => heard.push((error as Error).message) })
    scheduler.runUntil(5_000)
    expect(heard).toEqual(['A clerk does one thing at a time: wait for its answer, or make another clerk.', 'put'])
  })

  it('options that cannot work are refused', () => {
    expect(() => startKvServer([], 0, memoryPersister(), 0)).toThrow('maxRaftStateBytes')
    expect(() => makeClerk([], { random: 7 as never })).toThrow('random')
  })
})
