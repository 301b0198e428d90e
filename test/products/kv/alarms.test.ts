import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { isDeepStrictEqual } from 'node:util'
import {
  anonymous,
  apply,
  emptyStore,
  encodeRequest,
  everything,
  key,
  type KvCommand,
  revision,
  serial,
  sessionId,
  single,
  type Store,
  type TxnOp,
} from '../../../src/products/kv/index.js'
import { applyAll } from '../../../src/products/kv/apply.js'
import { encodeSnapshot } from '../../../src/products/kv/snapshot.js'
import { endHistory } from '../../../src/products/kv/histories.js'
import { declined } from '../../../src/products/kv/alarms.js'
import { aKeyCommand, aSetAlarm } from './arbitraries.js'

const run = (store: Store, command: KvCommand) => apply(store, store.appliedIndex + 1, encodeRequest({ caller: anonymous, command }))
const runAll = (store: Store, commands: ReadonlyArray<KvCommand>) =>
  applyAll(
    store,
    commands.map((command, i) => ({ index: store.appliedIndex + i + 1, command: encodeRequest({ caller: anonymous, command }) })),
  )
const put = (k: string): TxnOp => ({ _tag: 'Put', key: key(k), value: Uint8Array.of(1), prevKv: false })
const del = (k: string): TxnOp => ({ _tag: 'Delete', range: single(key(k)), prevKv: false })
const txn = (...success: ReadonlyArray<TxnOp>): KvCommand => ({ _tag: 'Txn', compares: [], success, failure: [put('never')] })
const alarm = (server: string, stands: boolean): KvCommand => ({ _tag: 'SetAlarm', server, stands })

const quiet = (store: Store): Store =>
  runAll(
    store,
    [...store.alarms].map((server) => alarm(server, false)),
  ).store

describe('while the disk of a server is nearly full', () => {
  it('the store takes exactly the commands that put nothing, and answers them as ever', async () => {
    const seen = { refused: 0, taken: 0 }
    const someCommands = fc.array(fc.oneof({ weight: 8, arbitrary: aKeyCommand }, aSetAlarm), { maxLength: 40 })
    await fc.assert(
      fc.property(someCommands, (commands) => {
        let { store } = runAll(emptyStore(), [put('a'), put('b'), alarm('n1', true)])
        for (const command of commands) {
          const before = store
          const { result, events, store: after } = run(before, command)
          store = after
          if (before.alarms.length === 0 || command._tag === 'SetAlarm') continue
          const free = run(quiet(before), command)
          const isRefused = result._tag === 'DiskAlarm'
          seen[isRefused ? 'refused' : 'taken']++
          // Without the alarm, a refused command would have put something, or a later operation would be refused.
          const asWithoutAlarm = isRefused
            ? free.events.length === 0 || free.events.some(({ kv }) => kv !== null)
            : isDeepStrictEqual({ result, events }, { result: free.result, events: free.events })
          expect(asWithoutAlarm).toBe(true)
          expect(events.every(({ kv }) => kv === null)).toBe(true)
          expect(after.liveBytes).toBeLessThanOrEqual(before.liveBytes)
        }
      }),
      { numRuns: 300 },
    )
    expect(Math.min(seen.refused, seen.taken)).toBeGreaterThan(200)
  })

  it.each<{ what: string; command: KvCommand; tag: string }>([
    { what: 'a put', command: put('a'), tag: 'DiskAlarm' },
    { what: 'an append', command: { ...put('a'), _tag: 'Append' } as KvCommand, tag: 'DiskAlarm' },
    { what: 'a swap', command: { ...put('b'), _tag: 'CompareAndSet', modRevision: revision(0) } as KvCommand, tag: 'DiskAlarm' },
    {
      what: 'a swap that finds another revision',
      command: { ...put('a'), _tag: 'CompareAndSet', modRevision: revision(0) } as KvCommand,
      tag: 'Conflict',
    },
    { what: 'a transaction that deletes and puts', command: txn(del('a'), put('b')), tag: 'DiskAlarm' },
    { what: 'a transaction that only deletes', command: txn(del('a')), tag: 'TxnDone' },
    { what: 'a delete', command: { _tag: 'Delete', range: everything, prevKv: false }, tag: 'Deleted' },
    { what: 'a compaction', command: { _tag: 'Compact', revision: revision(2) }, tag: 'CompactDone' },
    { what: 'a new session', command: { _tag: 'Register' }, tag: 'Registered' },
    { what: 'the end of sessions', command: { _tag: 'Expire', unusedSince: 9, limit: 9 }, tag: 'Expired' },
  ])('$what: $tag', ({ command, tag }) => {
    const { store } = runAll(emptyStore(), [put('a'), alarm('n1', true)])
    const { result, store: after } = run(store, command)
    expect(result._tag).toBe(tag)
    expect(after.keys.size).toBe(tag === 'Deleted' || tag === 'TxnDone' ? 0 : 1)
  })
})

it('alarms of several servers stand side by side, and writes go on when the last one ends', () => {
  const { store, applied } = runAll(emptyStore(), [
    alarm('n3', true),
    alarm('n1', true),
    alarm('n3', true),
    put('a'),
    alarm('n3', false),
    put('a'),
    alarm('n2', false),
    alarm('n1', false),
    put('a'),
  ])
  expect(applied.map(({ result }) => ('alarms' in result ? result.alarms : 'servers' in result ? result.servers : result._tag))).toEqual([
    ['n3'],
    ['n1', 'n3'],
    ['n1', 'n3'],
    ['n1', 'n3'],
    ['n1'],
    ['n1'],
    ['n1'],
    [],
    'Written',
  ])
  expect(store.alarms).toEqual([])
})

it('an alarm is of the servers of one cluster: a cluster that begins with the same keys has none', () => {
  const { store } = runAll(emptyStore(), [put('a'), alarm('n1', true)])
  expect([store.alarms, endHistory(store).alarms]).toEqual([['n1'], []])
})

it('a deleted value takes no space after the second compaction; without an alarm its last revision can be watched', () => {
  const large: TxnOp = { _tag: 'Put', key: key('a'), value: new Uint8Array(10_000), prevKv: false }
  const compactions = (store: Store): ReadonlyArray<readonly [size: number, revision: number]> => {
    const sizes: [number, number][] = []
    let now = store
    for (let i = 0; i < 4; i++) {
      now = run(now, { _tag: 'Compact', revision: now.revision }).store
      sizes.push([encodeSnapshot(now).length > 10_000 ? 10_000 : 0, now.revision])
    }
    return sizes
  }
  const { store } = runAll(emptyStore(), [large, del('a')])
  expect(compactions(store)).toEqual([10_000, 10_000, 10_000, 10_000].map((size) => [size, 3]))
  const { store: alarmed } = run(store, alarm('n1', true))
  expect(compactions(alarmed)).toEqual([10_000, 0, 0, 0].map((size) => [size, 4]))
})

it('a command that the leader declines stays refused: neither a retry nor a late copy is applied', () => {
  const request = (n: number, command: KvCommand) =>
    encodeRequest({ caller: { _tag: 'Session', session: sessionId(1), serial: serial(n), firstUnanswered: serial(0) }, command })
  const log = [
    encodeRequest({ caller: anonymous, command: { _tag: 'Register' } }),
    request(0, put('a')),
    declined(request(0, put('a')), ['n2']),
    declined(request(1, put('b')), ['n2']),
    request(1, put('b')),
    request(1, put('c')),
    declined(encodeRequest({ caller: anonymous, command: put('d') }), ['n2']),
  ]
  const { store, applied } = applyAll(
    emptyStore(),
    log.map((command, i) => ({ index: i + 1, command })),
  )
  const done = ['Registered', 'Written', 'Written']
  expect(applied.map(({ result }) => result._tag)).toEqual([...done, 'DiskAlarm', 'DiskAlarm', 'DifferentCommand', 'DiskAlarm'])
  expect(store.keys.size).toBe(1)
  expect(log.at(-1)!.length).toBeLessThan(20)
})
