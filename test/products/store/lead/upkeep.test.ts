import { describe, expect, it } from '@jest/globals'
import { BehaviorSubject, combineLatest, EMPTY, from, map, NEVER, type Observable, of } from 'rxjs'
import { sessionId } from '../../../../src/products/service/ids.js'
import { logIndex, nodeId } from '../../../../src/raft/ids.js'
import { votersOnly } from '../../../../src/raft/state/configuration.js'
import type { Role } from '../../../../src/raft/state/role.js'
import type { Proposal, ProposalEvent } from '../../../../streams/sinks/proposal.js'
import { proposeUntilApplied } from '../../../../streams/products/store/dispatch/executor.js'
import { RootReducer } from '../../../../src/products/store/reduce/rootReducer.js'
import { emptyReplica, type ReplicaState, type StoreResult } from '../../../../src/products/store/log/replica.js'
import { noSweeps } from '../../../../src/products/store/log/sweeps.js'
import { slice } from '../../../../streams/products/store/define/slice.js'
import { fromJson } from '../../../../src/values/json.js'
import { proposeSweeps } from '../../../../streams/products/store/lead/sweeping.js'
import { performDuties, type UpkeepOptions } from '../../../../streams/products/store/lead/upkeep.js'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import { utf8 } from '../../../../streams/wire/codec.js'
import { record } from '../../kv/server/cluster.js'
import { counter, ids, storeCluster } from '../cluster.js'

const rootReducer = new RootReducer({ counter })
const { initial } = rootReducer
const sweeping = {
  isCurrent$: of(true),
  forgetAfterMs: 21_000,
  clock: { verdict: () => ({ _tag: 'Confirmed' }) as const },
}

/** The upkeep of a server whose code has version 3, and whose log takes nothing. `proposed` has what it was offered. */
const raftWith = (version: number, members: number, options: Partial<UpkeepOptions> = {}) => {
  const scheduler = new VirtualScheduler()
  const role$ = new BehaviorSubject<Role['_tag']>('Follower')
  const known$ = new BehaviorSubject(members)
  const cluster$ = new BehaviorSubject(9)
  const [proposed, said] = [[] as unknown[], [] as string[]]
  const propose = (bytes: Uint8Array): Proposal<StoreResult> => {
    proposed.push({ at: scheduler.now(), entry: fromJson(utf8.decode(bytes)) })
    return { progress$: EMPTY } as never
  }
  const store$ = new BehaviorSubject<ReplicaState>({
    ...emptyReplica(rootReducer),
    version,
    logFormat: version === 0 ? 1 : 6,
    paths: new Set(['counter']),
  })
  const isCurrent$ = role$.pipe(map((role) => role === 'Leader'))
  const become = (next: Partial<ReplicaState>): void => store$.next({ ...store$.value, ...next })
  const state$ = combineLatest([known$, cluster$], (stateMachineVersion, version) => {
    const configuration = { ...votersOnly([nodeId('n1'), nodeId('n2')]), version, stateMachineVersion }
    return { id: 'n1', lastRuns: [], commitIndex: 1, log: { base: { index: 0 }, configuration, configurationAt: () => configuration } }
  })
  const limits = {
    sessionTtlMs: 1_000_000,
    maxCommandBytes: 1_000,
    defaultMaxStateBytes: 5_000,
    onTrouble: (text: string) => said.push(text),
  }
  const raft = { role$, propose, state$ } as never
  const states = { major$: state$ as never }
  performDuties({ raft, state$: states, store$, isCurrent$, rootReducer, version: 3, scheduler, ...limits, ...options }).subscribe()
  return {
    raft,
    role$,
    known$,
    cluster$,
    proposed,
    said,
    become,
    runUntil: (ms: number): void => scheduler.runUntil(ms),
    reach: (next: number): void => become({ version: next, logFormat: 6 }),
  }
}

describe('a leader', () => {
  it('begins the state, and tries again until it has begun', () => {
    const { role$, proposed, runUntil, reach } = raftWith(0, 1)
    runUntil(50)
    expect(proposed).toEqual([])
    role$.next('Leader')
    runUntil(200)
    const entry = { _tag: 'Begin', version: 3, initial, logFormat: 6, maxStateBytes: 5_000, tables: [], indexes: [] }
    expect(proposed).toEqual([
      { at: 50, entry },
      { at: 150, entry },
    ])
    reach(3)
    runUntil(2_000)
    expect(proposed).toHaveLength(2)
  })

  it('raises the version to the one that every member knows, and not above its own', () => {
    const { role$, known$, proposed, runUntil, reach } = raftWith(1, 1)
    role$.next('Leader')
    runUntil(500)
    expect(proposed).toEqual([])
    known$.next(2)
    reach(2)
    runUntil(1_000)
    known$.next(4)
    reach(3)
    runUntil(2_000)
    expect(proposed).toEqual([
      { at: 500, entry: { _tag: 'Raise', version: 2, initial, logFormat: 3, tables: [], indexes: [] } },
      { at: 1_000, entry: { _tag: 'Raise', version: 3, initial, logFormat: 3, tables: [], indexes: [] } },
    ])
  })

  it('keeps the format of the last release until every member has this one', () => {
    const { role$, cluster$, proposed, runUntil, become } = raftWith(1, 1)
    role$.next('Leader')
    runUntil(500)
    cluster$.next(10)
    become({ logFormat: 7 })
    runUntil(1_000)
    expect(proposed).toMatchObject([{ at: 500, entry: { _tag: 'Format', logFormat: 7 } }])
  })

  it('raises the format only after the cluster version, and before the version of the application', () => {
    const { role$, cluster$, proposed, runUntil, become } = raftWith(1, 2)
    become({ logFormat: 5 })
    cluster$.next(5)
    role$.next('Leader')
    runUntil(500)
    cluster$.next(9)
    become({ logFormat: 6 })
    expect(proposed).toMatchObject([
      { at: 500, entry: { _tag: 'Format', logFormat: 6 } },
      { at: 500, entry: { _tag: 'Raise', version: 2 } },
    ])
  })

  it.each([
    [undefined, []],
    [5_000, []],
    [9_000, [{ at: 0, entry: { _tag: 'Limit', maxStateBytes: 9_000 } }]],
  ])('changes the limit of the log only if its program names another one: %s', (maxStateBytes, entries) => {
    const { role$, proposed, become } = raftWith(3, 3, { maxStateBytes, defaultMaxStateBytes: 7_000 })
    become({ maxStateBytes: 5_000 })
    role$.next('Leader')
    expect(proposed).toEqual(entries)
  })

  it.each([
    [0, -4_000, 1],
    [7, 0, 1],
    [7, -4_000, 0],
  ])('without a snapshot, and with the last sweep at entry %d and at %d ms, proposes %d sweeps', (index, wallMs, count) => {
    const { raft, proposed } = raftWith(1, 1)
    const scheduler = new VirtualScheduler()
    const sweeps = { ...noSweeps, last: { ...noSweeps.last, index, wallMs }, changedAt: 0 }
    const store$ = new BehaviorSubject<ReplicaState>({ ...emptyReplica(rootReducer), sweeps })
    proposeSweeps({ ...sweeping, raft, store$, scheduler }).subscribe()
    scheduler.runUntil(1_100)
    expect(proposed).toHaveLength(count)
  })

  it('says that the initial state is too large for an entry', () => {
    const towns = slice({ name: 'towns', initial: 'x'.repeat(1_000), reducers: {} })
    const { role$, proposed, said, runUntil } = raftWith(0, 1, { rootReducer: new RootReducer({ towns }) })
    role$.next('Leader')
    runUntil(1_000)
    expect([proposed, said]).toEqual([[], [expect.stringContaining('more than maxCommandBytes')]])
  })
})

describe('an entry', () => {
  const registered: StoreResult = { _tag: 'Registered', session: sessionId(7) }
  const applied: ProposalEvent<StoreResult> = { _tag: 'Applied', index: logIndex(7), result: registered }
  const appended = { _tag: 'Appended', index: 7, term: 1 }
  const notLeader = { _tag: 'NotLeader', leader: null }
  const indeterminate = { _tag: 'Indeterminate', index: null }
  const proposalOf = (event$: Observable<unknown>) => ({ follow: (onEvent: () => void) => event$.subscribe(onEvent) }) as never

  it.each([
    ['was refused before is sure: only this try counts', [[notLeader], [appended, applied]], false],
    ['may be in the log already is not sure', [[appended, indeterminate], [notLeader], [appended, applied]], true],
  ])('that %s', (_, tries, mayBeApplied) => {
    const scheduler = new VirtualScheduler()
    const left = [...tries]
    const { values } = record(proposeUntilApplied(() => proposalOf(left.length > 0 ? from(left.shift()!) : NEVER), scheduler))
    const answerAt = 50 * (tries.length - 1)
    scheduler.runUntil(answerAt - 1)
    expect(values).toEqual([])
    scheduler.runUntil(answerAt)
    expect(values).toEqual([{ result: registered, mayBeApplied }])
  })

  it('fails with what a later try throws, which does not reach the scheduler', () => {
    const scheduler = new VirtualScheduler()
    const errors: unknown[] = []
    const propose = () => {
      if (scheduler.now() > 0) throw new Error('too long')
      return proposalOf(of(notLeader))
    }
    proposeUntilApplied(propose, scheduler).subscribe({ error: (error: unknown) => errors.push(error) })
    scheduler.runUntil(1_000)
    expect(errors).toEqual([new Error('too long')])
  })
})

it.each([
  ['a computed key', (id: string) => ({ [id]: 'lobby' }), ['n2', 'n3']],
  ['a new field', (id: string) => ({ n1: 'lobby', [id]: 'hall' }), []],
])('followers whose `initial` has %s warn only if it replaces a field of the log', (_, initialAt, warned) => {
  const warnings: string[] = []
  const { start, run } = storeCluster({}, { onTrouble: (warning) => warnings.push(warning) })
  for (const id of ids)
    start(id, {
      slices: { rooms: slice({ name: 'rooms', initial: initialAt(id), reducers: {} }) },
      electionPriority: id === 'n1' ? 100 : 0,
    })
  run(20_000)
  expect(warnings.sort()).toEqual(warned.map((id) => expect.stringContaining(`reads rooms.${id} from its own`)))
})
