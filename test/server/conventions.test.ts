import { afterEach, describe, expect, it, jest } from '@jest/globals'
import * as t from 'io-ts'
import { z } from 'zod'
import {
  createHost,
  createRaft,
  json,
  memoryNetwork,
  memoryStorage,
  type Raft,
  type ReadError,
  VirtualScheduler,
} from '../../streams/index.js'
import { createClient, createKvServer } from '../../streams/kv.js'
import { createStore, fromSlice } from '../../streams/store.js'
import { commandsOf } from '../given.js'

const parts = (cluster = ['n1']) => ({ id: 'n1', network: memoryNetwork().join('n1'), storage: memoryStorage(cluster) })

/** Three servers in virtual time, with a leader. */
const cluster = () => {
  const scheduler = new VirtualScheduler()
  const ids = ['n1', 'n2', 'n3']
  const network = memoryNetwork({ scheduler })
  const servers = ids.map((id, i) =>
    createRaft({ id, network: network.join(id), storage: memoryStorage(ids), codec: json<number>(), scheduler, random: () => i / 3 }),
  )
  const applied: number[] = []
  commandsOf(servers[1]!).subscribe(({ command }) => applied.push(command))
  for (const server of servers) server.start()
  const run = (ms = 1_000) => scheduler.runUntil(scheduler.now() + ms)
  run()
  return { leader: servers[0]!, run, applied }
}

afterEach(() => void jest.restoreAllMocks())

describe('json(schema)', () => {
  it('runs a Standard Schema once, in propose, and replicates its output', () => {
    let runs = 0
    const scheduler = new VirtualScheduler()
    const codec = json(z.object({ text: z.string().transform((text) => text.length), run: z.number().default(() => ++runs) }))
    const server = createRaft({ ...parts(), codec, scheduler })
    const applied: { text: number; run: number }[] = []
    commandsOf(server).subscribe(({ command }) => applied.push(command))
    server.start()
    scheduler.runUntil(1_000)
    server.propose({ text: 'abc' })
    // @ts-expect-error -- the input has a string
    expect(() => server.propose({ text: 3, run: 0 })).toThrow(/value\.text: /)
    scheduler.runUntil(2_000)
    expect([applied, runs]).toEqual([[{ text: 3, run: 1 }], 1])
  })

  it('refuses an output that would come back with another type', () => {
    expect(() => json(z.coerce.date()).encode('2020-01-01')).toThrow('value is a Date')
  })

  it('checks with io-ts in encode and in decode', () => {
    const codec = json(t.type({ add: t.number }))
    expect(codec.decode(codec.encode({ add: 1 }))).toEqual({ add: 1 })
    expect(() => codec.encode({ add: '1' } as never)).toThrow(TypeError)
    expect(() => codec.decode(json().encode({}))).toThrow(TypeError)
  })

  it('keeps -0', () => {
    const value = { zeros: [0, -0], '~': '~~', text: '"~"' }
    expect(json().decode(json().encode(value))).toEqual(value)
  })

  it('is a codec of fromSlice too', () => {
    const added = (payload: unknown) => ({ type: 'sum/added', payload })
    const sum = fromSlice(
      { name: 'sum', getInitialState: () => 0, caseReducers: { added: () => 1 }, actions: { added } },
      { codecs: { added: z.number() } },
    )
    expect(() => createStore({ ...parts(), slices: { sum }, scheduler: new VirtualScheduler() }).dispatch(sum.added('1'))).toThrow(
      /sum\/added: payload: /,
    )
  })
})

describe('a signal', () => {
  type Result = (server: Raft<number>, signal: AbortSignal) => Promise<unknown>
  const calls: [string, boolean, Result, Result][] = [
    ['propose', true, (s, signal) => s.propose(1, { signal }).result(), (s, signal) => s.propose(1).result({ signal })],
    ['readIndex', false, (s, signal) => s.readIndex({ signal }).result(), (s, signal) => s.readIndex().result({ signal })],
    [
      'changeMembership',
      true,
      (s, signal) => s.changeMembership({ remove: ['n3'] }, { signal }).result(),
      (s, signal) => s.changeMembership({ remove: ['n3'] }).result({ signal }),
    ],
    [
      'transferLeadership',
      true,
      (s, signal) => s.transferLeadership('n2', { signal }).result(),
      (s, signal) => s.transferLeadership('n2').result({ signal }),
    ],
  ]

  it.each(calls)('ends the wait of %s, at the call and at result', async (_, mayBeApplied, ...results) => {
    for (const result of results) {
      const controller = new AbortController()
      const waiting = result(cluster().leader, controller.signal)
      controller.abort('why')
      await expect(waiting).rejects.toMatchObject({ mayBeApplied, cause: 'why' })
    }
  })

  it.each(calls)('that is aborted already keeps %s from beginning', async (_, __, result) => {
    const { leader, run } = cluster()
    const events = new Set<string>()
    leader.inspect$.subscribe(({ event }) => events.add(event._tag))
    await expect(result(leader, AbortSignal.abort('why'))).rejects.toMatchObject({
      reason: { _tag: 'Aborted' },
      mayBeApplied: false,
      cause: 'why',
    })
    run()
    expect([...events].filter((tag) => /Proposed|Requested/.test(tag))).toEqual([])
  })

  it('ends the stream, calls no read afterwards, and changes nothing after the end', async () => {
    const { leader, run, applied } = cluster()
    const [early, late] = [new AbortController(), new AbortController()]
    const tags: string[] = []
    const read = jest.fn()
    leader.propose(1, early).subscribe(({ _tag }) => tags.push(_tag))
    leader.read$(read, early).subscribe({ error: (error: unknown) => tags.push((error as ReadError).reason._tag) })
    const done = leader.propose(2, late)
    early.abort()
    run()
    late.abort()
    expect([tags, applied, read.mock.calls]).toEqual([['Indeterminate', 'Aborted'], [1, 2], []])
    await expect(done.result(late)).resolves.toBeUndefined()
  })

  it('leaves `propose` fit for `map`', () => {
    const { leader, run, applied } = cluster()
    // oxlint-disable-next-line typescript/unbound-method -- as programs write it
    ;[1, 2].map(leader.propose)
    run()
    expect(applied).toEqual([1, 2])
  })
})

it('disposing closes a server', async () => {
  const scheduler = new VirtualScheduler()
  const [raft, kv] = [createRaft({ ...parts(), scheduler }), createKvServer({ ...parts(), scheduler })]
  const reasons: string[] = []
  for (const { stopped$ } of [raft, kv.raft]) stopped$.subscribe(({ _tag }) => reasons.push(_tag))
  for (const server of [raft, kv]) await server[Symbol.asyncDispose]()
  expect(reasons).toEqual(['Closed', 'Closed'])
})

describe('the names of options', () => {
  const raft = (own: object) => createRaft({ ...parts(), ...own })
  it.each<[string, () => unknown]>([
    ['heartbeatMs', () => raft({ heartBeatMs: 50 })],
    ['electionTimeoutMs', () => raft({ electionTimeout: { min: 300, max: 400 } })],
    ['stateMachine', () => raft({ stateMahcine: () => [] })],
    ['everyEntries', () => raft({ snapshots: { everyEntrie: 5 } })],
    ['preVote', () => createStore({ ...parts(), slices: {}, ...{ prevote: false } })],
    ['quotaBytes', () => createKvServer({ ...parts(), ...{ quotaByte: 1 } })],
    ['timeoutMs', () => createClient({ timeout: 5 } as never)],
    ['delayMs', () => memoryNetwork({ delay: 5 } as never)],
    ['writeMs', () => memoryStorage(['n1'], { writeMS: 5 } as never)],
    ['storage', () => createHost({ storag: 5 } as never)],
    ['remove', () => raft({}).changeMembership({ add: ['n2'], ...{ remvoe: ['n1'] } })],
    ['signal', () => raft({}).readIndex({ singal: 1 } as never)],
  ])('a misspelt %s is refused', (meant, call) => expect(call).toThrow(`did you mean ${meant}?`))

  it('a schema is not a codec', () => expect(() => raft({ codec: z.number() })).toThrow('write json(schema)'))
})
