import { merge, type Observable, type SchedulerLike, type Subscription, takeUntil, timer } from 'rxjs'
import { refusal } from '../../src/store/dispatch/outbox.js'
import { signalIn } from '../base/abort.js'
import { disposing, type Disposing } from '../base/dispose.js'
import { optional, whole } from '../../src/options/checks.js'
import type { HashAlarm } from '../service/hashCheck/alarm.js'
import type { IterableObservable } from '../base/rx/iterable.js'
import { present } from '../base/rx/present.js'
import type { ChangesOptions } from '../raft/server/changes.js'
import { closingCondition } from '../raft/server/closing.js'
import { Conditions } from '../raft/server/conditions.js'
import type { HandOverOptions } from '../raft/server/handOver.js'
import { type createRaft, createStoreRaft } from '../raft/server/createRaft.js'
import { defaultTuning } from '../raft/server/options.js'
import type { Raft, StopReason } from '../raft/server/createRaft.js'
import { stopped } from '../raft/sinks/stopped.js'
import { warn } from '../base/warn.js'
import { checkUser } from '../../src/store/format/users.js'
import { stateChanges, type TimedChange } from './read/changes.js'
import { Dispatched, type DispatchOptions } from './dispatch/dispatch.js'
import { createJobs, type StoreJobs } from './jobs/jobs.js'
import { Runs } from './jobs/runs.js'
import { type LinearizableReads, linearizableReads } from './read/linearizableReads.js'
import { watchCatchUp } from './read/caughtUp.js'
import { type StoreQueries, storeQueries } from './read/queries.js'
import { type StoreOptions, tunedStore } from './options.js'
import { createSettling } from './dispatch/settling.js'
import { ServerOutbox, tooManyBytes } from './dispatch/serverOutbox.js'
import { attachInternals, type StoreInternals } from './internals.js'
import { hasAppliedBatch, type StoreResult } from '../../src/store/log/replica.js'
import type { Command, CommandTypeOf, StateOf } from './define/slice.js'
import { timeWarnings } from './lead/upkeep.js'
import type { ActivationApi } from './versions/activation.js'
import { isOutdated } from '../../src/store/reduce/conversions.js'
import { manageVersions } from './versions/versions.js'
import { createStoreReader, type StoreReader } from './read/storeReader.js'
import { codeSkewWarnings, defaultStateLimit, sizeWarnings } from './log/warnings.js'
import type { AnySlice } from '../../src/store/reduce/definition.js'
import { outdatedProblem } from '../../src/store/format/problems.js'
import { createReplicatedStore, type ReplicatedStore } from './replicated.js'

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
  extends StoreReader<S>, LinearizableReads<S>, StoreQueries<S>, StoreJobs<S, Type>, ActivationApi, Disposing {
  readonly id: string
  /** The Raft server that holds the log. */
  readonly raft: Raft<Uint8Array, StoreResult>
  /** Emits why the server has stopped, and completes; replays. */
  readonly stopped$: Observable<StopReason>
  /**
   * Emits an alarm when the states of the servers differ, and null when it ends (docs/hash-checks.md); replays the
   * last. Without a subscriber, an alarm is shown on the console.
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
   * Lets the runs of its jobs end. Then it refuses new commands as `Stopped`, lets those in flight end, and hands over
   * if it leads. After `drainMs` and three times `electionTimeoutMs.max` at most, it closes the storage.
   */
  close(): Observable<StopReason>
  /** Ends at once, like a killed process. */
  kill(): void
  /**
   * Sends a command to the leader, from any server. The store retries until it has an answer, and applies the command
   * once. The commands of one server keep their order. To wait, await `result()` or `outcome()`. Throws
   * `InvalidCommand` for an unknown command or an invalid payload.
   */
  dispatch<V = unknown, E = never>(command: Command<Type, V, E>, options?: DispatchOptions): Dispatched<V, E>
  /** Dispatches a command, and ignores the index that `commands.map(store.dispatch)` passes. */
  dispatch<V = unknown, E = never>(command: Command<Type, V, E>): Dispatched<V, E>
  /**
   * Every command after a position, once and in order, with its patches and the state after it. Where the log no longer
   * has the next one, and where a migration replaces the state, the whole state comes. `for await` reads at its own
   * pace, without a buffer. It completes only when the server is closed or killed, and fails with a `ChangesError`.
   * Throws `InvalidOption` if `after` is not a position.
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
): Store<StateOf<Slices>, CommandTypeOf<Slices>> => storeOver(createStoreRaft, options)

/** A command that has waited this long for `start()` causes a warning, and waits on. */
const startWaitMs = 10_000

const warnOfStart = ({ id, stopped$ }: Pick<Raft, 'id' | 'stopped$'>, scheduler: SchedulerLike): Subscription =>
  timer(startWaitMs, scheduler)
    .pipe(takeUntil(stopped$))
    .subscribe(() => warn(`A command waits at ${id}, and that store was never started: call \`start()\`.`))

/** Throws `InvalidOption`. */
const checkDispatchOptions = (options: DispatchOptions | undefined): DispatchOptions => {
  const signal = signalIn(options, 'user', 'version')
  const { user, version } = options ?? {}
  optional(checkUser)('user', user)
  optional(checkMadeFor)('version', version)
  return { signal, user, version }
}

const checkMadeFor = whole()

interface DispatchContext
  extends
    Pick<ReplicatedStore, 'code' | 'checks'>,
    Pick<StoreInternals, 'stopped$' | 'isClosing$' | 'maxCommandBytes'>,
    Pick<StoreOptions<never>, 'heap' | 'maxStateBytes'> {
  readonly store$: StoreInternals['replica$']
  readonly outbox: ServerOutbox
  readonly onDispatch: () => void
}

/** Checks each command, and adds it to the outbox unless this server must refuse it. */
const createDispatch = (context: DispatchContext): StoreInternals['dispatchFrom'] => {
  const { code, checks, store$, stopped$, isClosing$, outbox, maxCommandBytes, maxStateBytes, heap, onDispatch } = context
  return (origin) =>
    <V, E>(command: Command, callOptions?: DispatchOptions) => {
      const { signal, user, version: madeFor } = checkDispatchOptions(callOptions)
      onDispatch()
      if (checks.isStopped$.value) return new Dispatched<V, E>().end({ _tag: 'Stopped', message: checks.alarm()!.message })
      if (isOutdated(code, madeFor, store$.value)) return new Dispatched<V, E>().end(refusal(outdatedProblem))
      const valid = code.rootReducer.validate(command, maxCommandBytes)
      if (isClosing$.value && present(stopped$) === null) return new Dispatched<V, E>().end(stopped)
      if (outbox.isFull(maxStateBytes ?? defaultStateLimit(heap), heap)) return new Dispatched<V, E>().end(tooManyBytes)
      const marked = origin ? { ...valid, sent: valid.sent && { ...valid.sent, origin } } : valid
      return outbox.add(marked, signal, user, madeFor) as Dispatched<V, E>
    }
}

/** What `openStore` shares with its store. */
export type StoreWiring = Pick<HandOverOptions, 'conditions' | 'reports'>

/** The same over a Raft server that `makeRaft` makes, such as one whose state machine is slow. */
export const storeOver = <Slices extends Readonly<Record<string, AnySlice>>>(
  makeRaft: typeof createRaft<Uint8Array, StoreResult>,
  options: StoreOptions<Slices>,
  { conditions = new Conditions(), reports }: StoreWiring = {},
): Store<StateOf<Slices>> => {
  const tuned = tunedStore(options)
  const { version, scheduler, onTrouble, heap, maxHistory, codeMonitor } = tuned
  const { maxCommandBytes = defaultTuning.maxCommandBytes, maxReads = defaultTuning.maxReads } = tuned
  const runs = new Runs(tuned.drainMs, scheduler)
  const forHandOver = { conditions, reports, drainJobs: runs.drain.bind(runs) }
  const { raft, code, machine, writes, checks, trialCache } = createReplicatedStore(makeRaft, { ...tuned, maxCommandBytes }, forHandOver)
  const { rootReducer } = code
  const { store$, isRestoring } = machine
  const { clock } = writes
  const { stopped$ } = raft
  const { served$, isStopped$ } = checks
  const requests = { readIndex: machine.readIndexOf(raft), execute: writes.execute }
  const { readIndex, execute, hasCaughtUp$, watch$ } = watchCatchUp({ ...requests, inspect$: raft.inspect$, isRestoring })
  const versions = manageVersions({ ...tuned, raft, rootReducer, store$, execute, readIndex, trialCache, maxCommandBytes })
  const dispatch = (command: Command): Dispatched => store.dispatch(command)
  const isBusy = (): boolean => background !== undefined && outbox.size > 0
  const { isClosing$, settleCommands } = createSettling({ ...tuned, raft, isBusy })
  conditions.follow(closingCondition(raft.id, isClosing$))
  const forJobs = { raft, rootReducer, store$, execute, clock, settled$: versions.settled$, isStopped$, dispatch, settleCommands }
  const jobRunner = createJobs({ ...tuned, ...forJobs, runs })
  const { jobs, dueReports } = jobRunner
  const close = (): Observable<StopReason> => jobRunner.raft.close()
  const bounds = { maxPending: tuned.maxPending, lingerMs: tuned.lingerMs, maxCommandBytes: () => maxCommandBytes }
  const outbox = new ServerOutbox({ ...bounds, execute, rootReducer, scheduler, replica$: store$, hasAppliedBatch })
  stopped$.subscribe((reason) => outbox.stop('message' in reason ? reason.message : undefined))
  const served = { store$: served$, stopped$, hasCaughtUp$, readIndex, clock, scheduler, codeMonitor }
  const reader = createStoreReader({ ...served, outbox, rootReducer, version, maxHistory }) as StoreReader<StateOf<Slices>>
  let background: Subscription | undefined
  let warning: Subscription | undefined
  const onDispatch = (): unknown => background ?? (warning ??= warnOfStart(raft, scheduler))
  const dispatchFrom = createDispatch({ ...tuned, code, checks, store$, stopped$, isClosing$, outbox, maxCommandBytes, onDispatch })
  const store: Store<StateOf<Slices>> = {
    id: raft.id,
    raft: jobRunner.raft,
    stopped$,
    hashAlarm$: checks.alarm$,
    start: () => {
      warning?.unsubscribe()
      raft.start()
      const work$ = merge(writes.run(), outbox.run$, versions.run$, checks.run$, machine.boundReplay(raft), watch$)
      const warning$ = merge(timeWarnings(raft, store$), codeSkewWarnings(store$, scheduler), sizeWarnings(raft, store$, heap, scheduler))
      background ??= merge(work$, warning$).pipe(takeUntil(stopped$)).subscribe(onTrouble)
    },
    size: () => ({ bytes: store$.value.stateBytes, maxBytes: store$.value.maxStateBytes }),
    close,
    kill: () => raft.kill(),
    dispatch: dispatchFrom(),
    changes: (callOptions) =>
      stateChanges({ raft, code, store$, isStopped$, scheduler }, callOptions) as IterableObservable<TimedChange<StateOf<Slices>>>,
    ...reader,
    ...linearizableReads({ raft: versions, state: () => (isStopped$.value ? null : reader.getState()), scheduler, maxReads }),
    ...storeQueries({ ...served, getState: reader.getState, read: (select, callOptions) => store.read(select, callOptions) }),
    ...(jobs as StoreJobs<StateOf<Slices>>),
    ...versions.api,
    ...disposing(close),
  }
  const pageCounts = { pages: 0, queries: 0, refusedPages: {}, refusedQueries: {} }
  const reads = { replica$: served$, hasCaughtUp$, readIndex, settledReadIndex: versions.readIndex, isRestoring }
  const watched = { stopped$, isStopped$, isClosing$, dueReports, pageCounts, codeMonitor }
  return attachInternals(store, { ...code, ...reads, ...watched, execute, dispatchFrom, clock, maxCommandBytes, scheduler })
}
