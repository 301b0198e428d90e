import { defer, map, merge, type Observable, takeUntil } from 'rxjs'
import type { StoreResult } from '../../../src/products/store/log/replica.js'
import type { AnySlice } from '../../../src/products/store/reduce/definition.js'
import type { State } from '../../../src/values/state.js'
import { outsideRequests } from '../../base/asyncContext.js'
import type { Close } from '../../base/calls/awaitableClose.js'
import { disposing, type Disposing } from '../../base/dispose.js'
import { once } from '../../base/once.js'
import type { IterableObservable } from '../../base/rx/iterable.js'
import type { ChangesOptions } from '../../server/changes/start.js'
import { createStoreRaft, type Raft, type StopReason } from '../../server/createRaft.js'
import { type WhileLeading, whileLeadingAt } from '../../server/life/whileLeading.js'
import type { MakeRaft } from '../../server/contract/wiring.js'
import type { HashAlarm } from '../service/hashCheck/alarm.js'
import { type StoreClosing, storeClosing } from './closing.js'
import { type Commands, createCommands } from './commands.js'
import type { Command, CommandTypeOf, StateOf } from './define/slice.js'
import type { Dispatched, DispatchOptions } from './dispatch/dispatch.js'
import { type StoreInternals, withInternals } from './internals.js'
import { createJobs, type Jobs, type StoreJobs } from './jobs/jobs.js'
import { codeSkewWarnings, sizeWarnings } from './log/warnings.js'
import { knownStoreOptions, type StoreOptions, type ResolvedStore, resolvedStore } from './options.js'
import { type CatchUp, watchCatchUp } from './read/caughtUp.js'
import { stateChanges, type TimedChange } from './read/changes.js'
import { awaitReadIndex, type LinearizableReads, linearizableReads } from '../../server/calls/linearizableReads.js'
import { type LazyQueries, lazyQueries, type StoreQueries } from './read/queries.js'
import { createStoreReader, type StoreReader } from './read/storeReader.js'
import { createReplicatedStore, type ReplicatedStore } from './replicated.js'
import type { ActivationApi } from './versions/activation.js'
import { manageVersions, type StoreVersions } from './versions/versions.js'
import type { StoreWiring } from './wiring.js'

/* eslint-disable @typescript-eslint/unified-signatures -- a callback has only the last signature */

/**
 * A server with a replicated state. The state is an immutable value, and the same on every server. Its streams complete
 * when the server stops. `Type` names the commands that it takes.
 *
 * @example
 * const show = (store: Store<{ readonly counter: number }>) => {
 *   store.select(({ counter }) => counter).subscribe((counter) => console.log(counter))
 *   store.start()
 * }
 */
export interface Store<S, Type extends string = string>
  extends StoreReader<S>, LinearizableReads<S>, StoreQueries<S>, StoreJobs<S, Type>, ActivationApi, WhileLeading, Disposing {
  readonly id: string
  /** The Raft server that holds the log. */
  readonly raft: Raft<Uint8Array, StoreResult>
  /** Emits why the server has stopped, and completes. A late subscriber gets the reason too. */
  readonly stopped$: Observable<StopReason>
  /**
   * Emits an alarm when the states of the servers differ, and null when it ends (docs/troubleshooting.md#hash-checks).
   * A new subscriber gets the last value. Without a subscriber, the store shows an alarm on the console.
   */
  readonly hashAlarm$: IterableObservable<HashAlarm | null>
  /**
   * Returns the size of the state at this server, and its limit. The limit is null until every member runs a release
   * that supports limits.
   */
  size(): { readonly bytes: number; readonly maxBytes: number | null }
  /** Opens the storage and joins the cluster. */
  start(): void
  /**
   * Lets the runs of its jobs end, and the work that listens to `closing$`. Then it refuses new commands as `Stopped`,
   * lets those in flight end, and hands over if it leads. After `drainMs` and three times `electionTimeoutMs.max` at
   * most, it closes the storage. The last upload of an archive may take another `drainMs`. On a disk that hangs, the
   * call ends only when the write returns. Await the call, or subscribe to it.
   */
  close(): Close<StopReason>
  /** Ends at once, like a killed process. */
  kill(): void
  /**
   * Sends a command to the leader, from any server. The store retries until it has an answer, and applies the command
   * once. The commands of one server keep their order. To wait, await `result()` or `outcome()`. Throws
   * `InvalidCommand` for an unknown command or an invalid payload.
   *
   * A leader that runs `whileLeading` or a `singleton` sends no command to a later leader: it ends as `NotLeader`.
   */
  dispatch<V = unknown, E = never>(command: Command<Type, V, E>, options?: DispatchOptions): Dispatched<V, E>
  /** Dispatches a command, and ignores the index that `commands.map(store.dispatch)` passes. */
  dispatch<V = unknown, E = never>(command: Command<Type, V, E>): Dispatched<V, E>
  /**
   * Emits every command after a position, once and in order, with its patches and the state after it. The stream emits
   * the whole state if the log no longer has the next command, or if a migration replaces the state. `for await` reads
   * at its own pace, without a buffer. The stream completes only when the server is closed or killed, and its error is
   * a `ChangesError`. Without `fromNow`, the call throws `InvalidOption` if `after` is not a position.
   *
   * The path of a patch begins with the name of its slice, and a row's path is `[slice, field, key, …]`. Apply patches
   * with `applyPatches` of `rxraft/store`, because immer's own function does not know tables. A reader that is behind
   * holds a second copy of the state until it catches up.
   */
  changes(options?: ChangesOptions): IterableObservable<TimedChange<S>>
}

/**
 * Makes a server of a replicated store. Call `start` to start it. Throws `InvalidOption` if an option cannot work.
 *
 * @example
 * const counter = slice({ name: 'counter', initial: 0, reducers: { added: reducer(t.number, (sum: number, n) => sum + n) } })
 * const store = createStore({ id: 'n1', network, storage, slices: { counter } })
 * store.start()
 * store.select((state) => state.counter).subscribe((sum) => console.log(sum))
 * await store.dispatch(counter.added(2)).result() // committed, and applied here
 */
export const createStore = <Slices extends Readonly<Record<string, AnySlice>>>(
  options: StoreOptions<Slices>,
): Store<StateOf<Slices>, CommandTypeOf<Slices>> => storeOf(knownStoreOptions(options), {}).store

/** A store as its user gets it, and its internals for the parts of `openStore`. */
export interface WiredStore<S> {
  readonly store: Store<S>
  readonly internals: StoreInternals
}

/** Puts a store together. Each part is made from the parts above it, and nothing runs before `start()`. */
export const storeOf = <Slices extends Readonly<Record<string, AnySlice>>>(
  options: StoreOptions<Slices>,
  wiring: StoreWiring,
  makeRaft: MakeRaft<Uint8Array, StoreResult> = createStoreRaft,
): WiredStore<StateOf<Slices>> => {
  const resolved = resolvedStore(options)
  const replicated = createReplicatedStore(
    makeRaft,
    resolved,
    wiring,
    defer(() => closer.commandsEnded$),
  )
  const requests = requestsOf(replicated)
  const versions = versionsOf({ resolved, replicated, requests }, wiring)
  const commands = createCommands(resolved, replicated, requests.execute, wiring)
  const parts = { resolved, replicated, requests, versions, commands }
  const reads = readsOf(parts)
  const queries = queriesOf(parts, reads)
  const jobs = jobsOf(parts)
  const closer: StoreClosing = storeClosing(resolved, wiring, { replicated, jobs, commands })
  const internals = internalsOf(parts, jobs)
  const store: Store<State> = withInternals(internals, {
    id: replicated.raft.id,
    raft: raftForUsers(replicated, closer),
    hashAlarm$: replicated.checks.alarm$,
    start: once(() => outsideRequests(() => start(parts))),
    close: closer.close,
    kill: closer.kill,
    stopped$: closer.stopped$,
    ...disposing(closer.close),
    dispatch: commands.dispatchFrom(),
    ...reads,
    ...versions.api,
    ...jobs.api,
    whileLeading: whileLeadingOf(parts),
    // These methods pass the store on. So a spy on its `dispatch` or `read` sees the calls of jobs and queries.
    due: (name, options) => jobs.due(store, name, options),
    query$: (query, ...args) => queries.engineOf(store, query).query$(query, ...args),
    query: async (query, ...args) => queries.engineOf(store, query).query(query, ...args),
  })
  return { store: store as Store<StateOf<Slices>>, internals }
}

interface Parts {
  readonly resolved: ResolvedStore
  readonly replicated: ReplicatedStore
  readonly requests: CatchUp
  readonly versions: StoreVersions
  readonly commands: Commands
}

/** All other parts build on two requests: one gets an entry into the log, and one waits until the state is current. */
const requestsOf = ({ raft, machine, writes }: ReplicatedStore): CatchUp =>
  watchCatchUp({
    execute: writes.executorOf(raft),
    readIndex: machine.readIndexOf(raft),
    inspect$: raft.inspect$,
    isRestoring: machine.isRestoring,
  })

const versionsOf = ({ resolved, replicated, requests }: Omit<Parts, 'versions' | 'commands'>, { abstains }: StoreWiring): StoreVersions => {
  const { raft, state$, code, machine, trialCache } = replicated
  const { store$ } = machine
  return manageVersions({ ...resolved, ...requests, raft, state$, rootReducer: code.rootReducer, store$, trialCache, abstains })
}

type Reads = StoreReader<State> & LinearizableReads<State> & Pick<Store<State>, 'size' | 'changes'>

const readsOf = ({ resolved, replicated, versions, commands: { outbox } }: Parts): Reads => {
  const { version, maxHistory, maxReads, scheduler } = resolved
  const { raft, state$, code, machine, checks } = replicated
  const { store$ } = machine
  const { served$, isStopped$ } = checks
  const reader = createStoreReader({
    store$: served$,
    replayed$: replicated.replayed$,
    stopped$: raft.stopped$,
    outbox,
    rootReducer: code.rootReducer,
    version,
    maxHistory,
    scheduler,
  })
  return {
    ...reader,
    ...linearizableReads({
      readIndex: versions.readIndex,
      state: () => (isStopped$.value ? null : reader.getState()),
      scheduler,
      maxReads,
    }),
    size: () => ({ bytes: store$.value.stateBytes, maxBytes: store$.value.maxStateBytes }),
    changes: (options) => stateChanges({ raft, state$, readIndex: versions.readIndex, code, store$, isStopped$, scheduler }, options),
  }
}

const queriesOf = ({ resolved, replicated: { raft, writes, checks }, requests }: Parts, reads: Reads): LazyQueries =>
  lazyQueries({
    ...requests,
    store$: checks.served$,
    stopped$: raft.stopped$,
    clock: writes.clock,
    getState: reads.getState,
    codeMonitor: resolved.codeMonitor,
    scheduler: resolved.scheduler,
  })

const jobsOf = ({ resolved, replicated, requests, versions }: Parts): Jobs =>
  createJobs({
    ...resolved,
    raft: replicated.raft,
    state$: replicated.state$,
    runs: replicated.runs,
    leaderWork: replicated.work,
    rootReducer: replicated.code.rootReducer,
    store$: replicated.machine.store$,
    clock: replicated.writes.clock,
    isStopped$: replicated.checks.isStopped$,
    waitEnded$: versions.waitEnded$,
    execute: requests.execute,
  })

/** A leader's work begins after a read, which also waits for a snapshot that is being read, and for an activation. */
const whileLeadingOf = ({ resolved: { scheduler }, replicated: { raft, state$, work }, versions }: Parts): WhileLeading['whileLeading'] => {
  const term$ = awaitReadIndex({ readIndex: versions.readIndex, scheduler }).pipe(map(() => state$.current!.currentTerm))
  return whileLeadingAt(raft.role$, work, term$, scheduler)
}

/** Users get this server as `store.raft`, whose `close` closes the store. The store's parts use the plain server. */
const raftForUsers = ({ raft }: ReplicatedStore, { beginClose }: StoreClosing): typeof raft => ({
  ...raft,
  close: beginClose,
  ...disposing(beginClose),
})

/** Starts the server, and the background work that lasts until the server stops. That work emits only warnings. */
const start = ({ resolved: { heap, onTrouble, scheduler }, replicated, requests, versions, commands }: Parts): void => {
  const { raft, state$, machine, writes, checks } = replicated
  const { store$ } = machine
  commands.onStart()
  raft.start()
  const snapshot$ = machine.compactAfterCode(raft, state$)
  const work$ = merge(writes.run(raft), commands.outbox.run$, versions.run$, checks.run$, snapshot$, requests.watch$)
  const warning$ = merge(codeSkewWarnings(store$, scheduler), sizeWarnings(raft, store$, heap, scheduler))
  merge(work$, warning$).pipe(takeUntil(raft.stopped$)).subscribe(onTrouble)
}

const internalsOf = ({ resolved, replicated, requests, versions, commands }: Parts, jobs: Jobs): StoreInternals => ({
  ...replicated.code,
  ...requests,
  replica$: replicated.checks.served$,
  isStopped$: replicated.checks.isStopped$,
  isRestoring: replicated.machine.isRestoring,
  replayed$: replicated.replayed$,
  clock: replicated.writes.clock,
  stopped$: replicated.raft.stopped$,
  readIndexAfterWait: versions.readIndex,
  dispatchFrom: commands.dispatchFrom,
  isClosing$: commands.isClosing$,
  awaitedByClose: commands.awaitedByClose,
  dueReports: jobs.dueReports,
  hangWatches: jobs.hangWatches,
  pageCounts: { pages: 0, queries: 0, refusedPages: {}, refusedQueries: {} },
  codeMonitor: resolved.codeMonitor,
  maxCommandBytes: resolved.maxCommandBytes,
  scheduler: resolved.scheduler,
})
