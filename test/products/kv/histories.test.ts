import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import {
  anonymous,
  apply,
  type BeginHistory,
  type Caller,
  emptyStore,
  encodeRequest,
  eventsSince,
  everything,
  type HistoryId,
  historyId,
  key,
  type KvCommand,
  type KvRequest,
  type KvResult,
  range,
  revision,
  serial,
  sessionId,
  type Store,
} from '../../../src/products/kv/index.js'
import { applyAll } from '../../../src/products/kv/apply.js'
import { decodeSnapshot, encodeSnapshot } from '../../../src/products/kv/snapshot.js'
import { endHistory } from '../../../src/products/kv/histories.js'
import { anewAt } from '../../../src/products/kv/histories.js'
import { kindOfCommands } from '../../../src/dataKind.js'
import { aKeyCommand } from './arbitraries.js'
import { right } from './right.js'

const [h1, h2, h3] = ['1', '2', '3'].map((digit) => historyId(digit.repeat(16))) as [HistoryId, HistoryId, HistoryId]
const begin = (id: HistoryId, anew: BeginHistory['anew'] = false): BeginHistory => ({ _tag: 'BeginHistory', id, anew })
const put = (k: string, value = 1): KvCommand => ({ _tag: 'Put', key: key(k), value: Uint8Array.of(value), prevKv: false })
const inSession = (n: number): Caller => ({ _tag: 'Session', session: sessionId(1), serial: serial(n), firstUnanswered: serial(0) })

const after = (requests: ReadonlyArray<KvRequest>, from: Store = emptyStore()): { store: Store; results: ReadonlyArray<KvResult> } => {
  const first = from.appliedIndex + 1
  const { store, applied } = applyAll(
    from,
    requests.map((request, i) => ({ index: first + i, command: encodeRequest(request) })),
  )
  return { store, results: applied.map(({ result }) => result) }
}

const anId = fc.constantFrom(h1, h2, h3)

describe('the history of a store', () => {
  it('is the first that was begun, until one begins anew; a request that names another is refused and does nothing', async () => {
    const aBegin = fc.record({ _tag: fc.constant('BeginHistory' as const), id: anId, anew: fc.boolean() })
    const aRequest = fc.record({ caller: fc.constant(anonymous), command: aBegin }).map((request): KvRequest => request)
    const aNamingPut = anId.map((history): KvRequest => ({ history, caller: anonymous, command: put('a') }))
    await fc.assert(
      fc.property(fc.array(fc.oneof(aRequest, aNamingPut), { maxLength: 20 }), (requests) => {
        // The slow twin: the id alone, and a count of the puts that its history took.
        let id: HistoryId | null = null
        let puts = 0
        const expected = requests.map(({ history, command }) => {
          if (command._tag === 'BeginHistory') id = command.anew ? command.id : (id ?? command.id)
          else if (history === id) puts++
          else return 'OtherHistory'
          return command._tag === 'BeginHistory' ? id : 'Written'
        })
        const { store, results } = after(requests)
        expect(results.map((result) => (result._tag === 'HistoryBegun' ? result.history : result._tag))).toEqual(expected)
        expect(store.historyId).toBe(id)
        expect(right(range(store, everything)).kvs.map(({ version }) => version)).toEqual(puts === 0 ? [] : [puts])
      }),
    )
  })

  it('goes on where it is named late: revisions and sessions stay', () => {
    const { store: unnamed } = after([
      { caller: anonymous, command: { _tag: 'Register' } },
      { caller: inSession(0), command: put('a') },
    ])
    const { store, results } = after(
      [
        { caller: anonymous, command: begin(h1) },
        { history: h1, caller: inSession(0), command: put('a') },
        { history: h2, caller: inSession(1), command: put('a') },
      ],
      unnamed,
    )
    expect(results).toEqual([
      { _tag: 'HistoryBegun', revision: 2, history: h1 },
      { _tag: 'Written', revision: 2, prevKv: null }, // the remembered answer
      { _tag: 'OtherHistory' },
    ])
    expect(store.revision).toBe(2)
  })

  it('reports the numbers of one cluster from those of another that was made anew', () => {
    const session = { caller: anonymous, command: { _tag: 'Register' } } as const
    const old = after([session, { caller: anonymous, command: begin(h1) }, { history: h1, caller: inSession(0), command: put('a') }])
    const anew = after([session, { caller: anonymous, command: begin(h2) }, { history: h2, caller: inSession(0), command: put('b') }])
    // Without a name of its history, the old client gets the answer of another client's put, and its own is lost.
    const cas: KvCommand = { _tag: 'CompareAndSet', key: key('b'), modRevision: old.store.revision, value: Uint8Array.of(9), prevKv: false }
    const deceived = after([{ caller: anonymous, command: cas }], anew.store)
    const reported = after([{ history: h1, caller: anonymous, command: cas }], anew.store)
    expect([...deceived.results, ...reported.results]).toEqual([{ _tag: 'Written', revision: 3, prevKv: null }, { _tag: 'OtherHistory' }])
  })
})

describe('a store that ends its history', () => {
  const aLog = fc.array(aKeyCommand, { maxLength: 30 }).map((commands) => [
    { caller: anonymous, command: begin(h1) },
    { caller: anonymous, command: { _tag: 'Register' } as const },
    ...commands.map((command, i): KvRequest => ({
      caller: i % 2 === 0 ? anonymous : { _tag: 'Once', idempotencyKey: key(`${i}`) },
      command,
    })),
  ])

  it('keeps its keys, and forgets everything else that a client could rely on', async () => {
    await fc.assert(
      fc.property(aLog, (log) => {
        const { store } = after(log)
        const ended = endHistory(store)
        expect(right(range(ended, everything)).kvs).toEqual(right(range(store, everything)).kvs)
        expect(ended).toMatchObject({ historyId: null, appliedIndex: store.appliedIndex + 1_000_000_000, liveBytes: store.liveBytes })
        expect([ended.clients.sessions.size, ended.clients.idempotencyKeys.size, ended.clients.answers.size]).toEqual([0, 0, 0])

        const { revision: now, compactRevision } = ended
        expect([now, compactRevision]).toEqual([store.revision + 1_000_000_000, now])
        for (const old of [store.compactRevision, store.revision, revision(now - 1)]) {
          expect(range(ended, everything, { revision: old })).toMatchObject({ left: { _tag: 'Compacted', compactRevision } })
          expect(eventsSince(ended, old)).toMatchObject({ left: { _tag: 'Compacted', compactRevision } })
        }
        expect([...right(eventsSince(ended, now))]).toEqual([])
        expect(right(range(ended, everything, { revision: now })).kvs).toEqual(right(range(store, everything)).kvs)
      }),
    )
  })

  it('is the same bytes on every server, and continues in the same way', async () => {
    await fc.assert(
      fc.property(aLog, fc.array(aKeyCommand, { maxLength: 10 }), (log, commands) => {
        const { store } = after(log)
        const bytes = encodeSnapshot(endHistory(store))
        const elsewhere = right(decodeSnapshot(encodeSnapshot(store)))
        expect(encodeSnapshot(endHistory(elsewhere))).toEqual(bytes)

        const further = commands.map((command) => ({ caller: anonymous, command }))
        const here = after(further, endHistory(store))
        const restored = after(further, right(decodeSnapshot(bytes)))
        expect(restored.results).toEqual(here.results)
        expect(encodeSnapshot(restored.store)).toEqual(encodeSnapshot(here.store))
      }),
    )
  })

  it('does not take a session or a revision of the former cluster for one of its own', () => {
    const { store: copy } = after([{ caller: anonymous, command: put('a', 1) }])
    // After the copy, a client of the former cluster opened session 2 and wrote revision 3.
    const lost = after([{ caller: anonymous, command: { _tag: 'Register' } }], copy)
    const [registered] = lost.results
    const caller: Caller = { _tag: 'Session', session: sessionId(2), serial: serial(0), firstUnanswered: serial(0) }
    expect(registered).toMatchObject({ _tag: 'Registered', session: 2 })

    const cas: KvCommand = { _tag: 'CompareAndSet', key: key('a'), modRevision: revision(3), value: Uint8Array.of(9), prevKv: false }
    const requests: ReadonlyArray<KvRequest> = [
      { caller: anonymous, command: { _tag: 'Register' } },
      { caller: anonymous, command: put('a', 2) },
      { caller, command: put('a', 3) },
      { caller: anonymous, command: cas },
    ]
    const tags = (from: Store): ReadonlyArray<string> => after(requests, from).results.map(({ _tag }) => _tag)
    expect(tags(copy)).toEqual(['Registered', 'Written', 'Written', 'Conflict'])
    expect(tags(endHistory(copy))).toEqual(['Registered', 'Written', 'UnknownSession', 'Conflict'])
  })

  it('is what a command makes that begins a history anew; the second time it does nothing', async () => {
    await fc.assert(
      fc.property(aLog, (log) => {
        const { store } = after(log)
        const index = store.appliedIndex + 1
        const { store: anew } = apply(store, index, encodeRequest({ caller: anonymous, command: begin(h2, true) }))
        expect(encodeSnapshot(anew)).toEqual(encodeSnapshot({ ...endHistory(store), historyId: h2, appliedIndex: index }))
        const { store: again } = apply(anew, index + 1, encodeRequest({ caller: anonymous, command: begin(h2, true) }))
        expect(again).toMatchObject({ historyId: h2, revision: anew.revision })
      }),
    )
  })
})

describe('a history that begins at a time', () => {
  const monday = Date.UTC(2027, 0, 4)
  const { store: copy } = after([begin(h1), put('a')].map((command) => ({ caller: anonymous, command })))
  const recovered = (from: Store, wallMs: number): Store => after([{ caller: anonymous, command: begin(h2, anewAt(wallMs)) }], from).store
  const restored = (from: Store, wallMs: number): Store => endHistory(from, undefined, wallMs)
  const ways = Object.entries({ recovered, restored })

  it.each(ways)('has higher revisions than every earlier one, if it is %s', async (_, begun) => {
    const aStep = fc.record({ seconds: fc.integer({ min: 1, max: 100_000 }), source: fc.nat(), way: fc.constantFrom(begun, restored) })
    await fc.assert(
      fc.property(fc.array(aStep, { maxLength: 8 }), (steps) => {
        const stores = [copy]
        let wallMs = monday
        for (const { seconds, source, way } of steps) {
          wallMs += seconds * 1_000
          const next = way({ ...stores[source % stores.length]!, historyId: h1 }, wallMs)
          // The former cluster has made 60,000 revisions in each second.
          expect(next.revision).toBeGreaterThan(stores.at(-1)!.revision + 60_000 * seconds)
          stores.push(next)
        }
      }),
    )
  })

  it.each(ways)('leaps by a billion if it is %s under a clock that is behind or absurd', (_, begun) => {
    const later = restored(copy, monday)
    const leaps = [0, monday - 1_000, monday, Date.UTC(2100, 0)].map((wallMs) => begun(later, wallMs).revision - later.revision)
    expect(leaps).toEqual(Array.from(leaps, () => 1_000_000_000))
  })

  it('is the same store at machines that restore it with the same index, and the latest one has the highest index', () => {
    const [first, same, next] = [0, 999, 1_000].map((ms) => restored(copy, monday + ms))
    expect(encodeSnapshot(same!)).toEqual(encodeSnapshot(first!))
    expect(next!.appliedIndex).toBe(first!.appliedIndex + 1)
  })

  it('leaps by a billion if a release before 0.9.0 has logged the recovery, without a time', () => {
    expect(after([{ caller: anonymous, command: begin(h2, true) }], copy).store.revision).toBe(copy.revision + 1_000_000_000)
  })

  it('shows that a log is of a key/value store', () => {
    expect(kindOfCommands([encodeRequest({ caller: anonymous, command: begin(h1, anewAt(monday)) })], 9)).toBe('KeyValue')
  })
})

describe('a snapshot of format 1', () => {
  // Written before histories had names: a history that was cut, a session and an idempotency key.
  const hex =
    '52584b56010705030101610200ff020201010161010200ff01016100010162010200ff010104020103d44da08d03030101610200ff020201010469642d310540fb1e15040401000bb0c779'

  it('is read: a store without a name of its history, which the next leader gives it', () => {
    const store = right(decodeSnapshot(Buffer.from(hex, 'hex')))
    expect(store).toMatchObject({ historyId: null, appliedIndex: 7, revision: 5, compactRevision: 3 })
    expect([store.clients.sessions.size, store.clients.idempotencyKeys.size]).toEqual([1, 1])
    const { store: named } = after([{ caller: anonymous, command: begin(h1) }], store)
    expect(named).toMatchObject({ historyId: h1, revision: 5, compactRevision: 3 })
    expect(named.clients.sessions.size).toBe(1)
  })
})
