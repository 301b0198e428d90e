import {
  type BehaviorSubject,
  combineLatest,
  concatMap,
  defer,
  distinctUntilChanged,
  EMPTY,
  filter,
  finalize,
  firstValueFrom,
  identity,
  map,
  merge,
  Observable,
  of,
  type SchedulerLike,
  take,
  tap,
} from 'rxjs'
import { signalIn, type WaitOptions, whenAborted } from '../../../base/abort.js'
import { fn, whole } from '../../../../src/options/checks.js'
import { withDefaults } from '../../../../src/options/given.js'
import { parseTime } from '../../../../src/options/time.js'
import { checkNames } from '../../../../src/options/names.js'
import { once } from '../../../base/once.js'
import { present } from '../../../base/rx/present.js'
import { wallNowOf } from '../../../base/time/clock.js'
import { warn } from '../../../base/warn.js'
import { randomId } from '../../service/randomId.js'
import type { LeaderWork } from '../../../server/life/leaderWork.js'
import type { ServerStates } from '../../../server/life/majorChanges.js'
import type { Raft } from '../../../server/contract/raftServer.js'
import type { Command } from '../define/slice.js'
import { type Dispatched, DispatchError } from '../dispatch/dispatch.js'
import type { Execute } from '../dispatch/executor.js'
import type { ClockCheck } from '../lead/clockCheck.js'
import type { RootReducer } from '../../../../src/products/store/reduce/rootReducer.js'
import type { State } from '../../../../src/values/state.js'
import type { ReplicaState, StoreResult } from '../../../../src/products/store/log/replica.js'
import { type DueContext, dueRuns, indexIn } from './due/due.js'
import { type AnyDueOptions, type DueEvent, type DueOptions, resolvedDue } from './due/options.js'
import { DueReport } from './due/report.js'
import { HangWatch } from './hangWatch.js'
import { checkJobName, jobLog, type ProposeJob, runLog } from './log.js'
import { RunMarkers } from './runMarkers.js'
import { failureText, type Runs } from './runs.js'
import { isAhead, type ScheduleEvent, type ScheduleOptions, type Tick, ScheduleRunner, resolvedSchedule } from './schedule.js'
import { type Holder, type HeldJob, type JobOptions, Singletons, type Work } from './singleton.js'
import { warnIfUnheld } from './unheld.js'
import type { CodeMonitor, WatchRun } from '../codeMonitor.js'

/**
 * Jobs that run on one replica at a time (docs/jobs.md). Every replica makes the same calls, because a job does not run
 * while the leader has not subscribed to it. A job takes one subscriber on each store, so pipe it through `share()` if
 * you need more.
 */
export interface StoreJobs<S = unknown, Type extends string = string> {
  /**
   * Runs `work` while this replica leads, and emits its values. Nothing runs until you subscribe. Before the replica
   * hands over or reports that it has stepped down, it unsubscribes from the work and aborts its signal. A suspended
   * leader may still run beside the next one, so send the fencing `token` to other systems. The work restarts when a
   * new version is activated. The stream fails if the work fails, and completes when the store stops.
   *
   * The commands of this replica commit only in the term of the work, as with `whileLeading`. A promise can outlive the
   * work, so pass `signal` to each call that follows an `await`.
   */
  singleton<T = never>(name: string, work: (holder: Holder) => Work<T>, options?: JobOptions): Observable<T>
  /**
   * Runs `work` on the leader at planned times, each of which is claimed once in the log. Nothing runs until you
   * subscribe. A command that gets the `signal` of a run commits only in the term of that run, and any other may reach
   * the next leader. Throws `InvalidOption`.
   *
   * A run lasts until its stream or promise ends. A returned call counts as its promise, so the run fails if that
   * command is refused, declined or `Indeterminate`. A name has at most 128 characters, and a store takes 1,000 names
   * in its whole life.
   */
  schedule(name: string, options: ScheduleOptions, work: (tick: Tick) => Work<unknown>): Observable<ScheduleEvent>
  /**
   * A singleton that runs `work` for each row of a table whose time has come, and dispatches the command that it
   * returns (cold). A command that is returned at once runs only if the row is still due. Work runs at least once, so
   * give its `key` to the system that it calls (docs/jobs.md#run-work-when-a-row-is-due). Throws `InvalidOption`.
   *
   * A row has one run at a time, which never starts early by the leader's clock. A migration, or a command that changes
   * many thousand timestamps, restarts the job as a failover does.
   */
  due<Row, Indexes>(name: string, options: DueOptions<S, Row, Indexes, Type>): Observable<DueEvent>
  /**
   * Lets a scheduler that runs on every replica, such as node-cron, run each tick once. It resolves with true only on
   * the replica that claims this time first, and only if no later time was claimed. It waits for a leader. A replica
   * whose clock is wrong, or that is outvoted, claims nothing. `at` is a `Date`, an `Instant`, or milliseconds since
   * 1970. Rejects with a `DispatchError`. It is `Overloaded` if 1,000 claims wait for a leader, or `maxPending` if that
   * is less.
   */
  claimTick(
    name: string,
    at: number | { getTime(): number } | { readonly epochMilliseconds: number },
    options?: WaitOptions,
  ): Promise<boolean>
}

interface JobsContext {
  readonly raft: Raft<Uint8Array, StoreResult>
  readonly state$: ServerStates
  readonly execute: Execute
  readonly clock: ClockCheck
  readonly rootReducer: RootReducer
  readonly store$: BehaviorSubject<ReplicaState>
  readonly isStopped$: BehaviorSubject<boolean>
  /** Emits once, when no activation is in progress. */
  readonly waitEnded$: Observable<unknown>
  readonly version: number
  readonly maxPending: number
  readonly runs: Runs
  readonly leaderWork: LeaderWork
  readonly onTrouble: (warning: string) => void
  readonly scheduler: SchedulerLike
  readonly codeMonitor?: CodeMonitor
  readonly random?: (() => number) | undefined
}

export interface Jobs {
  readonly api: Omit<StoreJobs<State>, 'due'>
  /** The method `due` of this store, through whose `dispatch` the job sends its commands. */
  readonly due: <Row, Indexes>(
    store: { readonly dispatch: (command: Command) => Dispatched },
    name: string,
    options: DueOptions<State, Row, Indexes>,
  ) => Observable<DueEvent>
  /** Stops all jobs for good. */
  readonly resign: () => void
  /** One for each `due` that is subscribed. */
  readonly dueReports: ReadonlySet<DueReport>
  /** One for each `schedule` that is subscribed. */
  readonly hangWatches: ReadonlySet<HangWatch>
}

/** What the kinds of jobs share. */
interface SharedContext extends JobsContext {
  readonly propose: ProposeJob
  readonly singletons: Singletons
}

export const createJobs = (given: JobsContext): Jobs => {
  const { raft, state$, execute, clock, store$, isStopped$, scheduler, onTrouble } = given
  const propose = jobLog(execute, store$)
  const warnings = (name: string): Observable<unknown> => warnIfUnheld(name, raft.state$, store$, scheduler).pipe(tap(onTrouble))
  const time$ = clock.usable$.pipe(map(wallNowOf(scheduler)))
  const singletons = new Singletons(raft, state$, propose, time$, () => store$.value.version, warnings, isStopped$)
  const context = { ...given, propose, singletons }
  const dueReports = new Set<DueReport>()
  const hangWatches = new Set<HangWatch>()
  return {
    api: { singleton: createSingleton(context), schedule: createSchedule(context, hangWatches), claimTick: createClaimTick(context) },
    due: createDue(context, dueReports),
    dueReports,
    hangWatches,
    resign: () => singletons.resign(),
  }
}

const createSingleton = (context: SharedContext): StoreJobs['singleton'] => {
  const { singletons, leaderWork, codeMonitor } = context
  const explain = once(warnOfFailure)
  return (name, work, options = {}) => {
    checkJobName(name)
    fn('work', work)
    checkNames(options, ['since'])
    const turn$ = combineLatest([versionsFor(options, context), leaderWork.isLeaving$], (active, isLeaving) => (isLeaving ? null : active))
    const watch: WatchRun = codeMonitor?.watchJob(name) ?? identity
    return singletons.run(
      name,
      ({ holder, term }) => {
        leaderWork.bindCalls(term)
        return defer(() => work(holder()) ?? EMPTY).pipe(watch, tap({ error: (error: unknown) => explain(name, error) }))
      },
      turn$,
    )
  }
}

const createSchedule =
  (context: SharedContext, hangWatches: Set<HangWatch>): StoreJobs['schedule'] =>
  (name, options, work) => {
    const { raft, store$, propose, scheduler, onTrouble, codeMonitor } = context
    checkJobName(name)
    const resolved = resolvedSchedule(options)
    fn('work', work)
    const version$ = versionsFor(options, context)
    const markers = new RunMarkers(scheduler, raft.stopped$, codeMonitor?.watchJob(name))
    return defer(() => {
      const hangWatch = new HangWatch(name, onTrouble, scheduler)
      hangWatches.add(hangWatch)
      return runSingleton<ScheduleEvent>(context, name, version$, (holding, emit) => {
        const onCutOff = (at: number): void => {
          onTrouble(`The run of the schedule ${JSON.stringify(name)} for the time ${at} was cut off.`)
          emit({ _tag: 'CutOff', at })
        }
        const mark = markers.inTerm(holding.term, runLog(name, holding.term, propose, store$))
        return new ScheduleRunner(name, resolved, work, { ...context, holding, mark, hangWatch, onCutOff }).event$
      }).pipe(finalize(() => hangWatches.delete(hangWatch)))
    })
  }

const createDue =
  (context: SharedContext, dueReports: Set<DueReport>): Jobs['due'] =>
  (store, name, options) => {
    const { raft, store$, propose, scheduler, onTrouble, codeMonitor } = context
    checkJobName(name)
    const resolved = resolvedDue(options as unknown as AnyDueOptions, context.rootReducer, context.maxPending)
    const version$ = versionsFor(options, context)
    const dispatch: DueContext['dispatch'] = (command) => store.dispatch(command).progress$
    return defer(() => {
      const report = new DueReport(name, () => indexIn(store$.value.state, resolved), onTrouble, scheduler)
      const markers = new RunMarkers(scheduler, raft.stopped$, codeMonitor?.watchJob(name, Boolean))
      dueReports.add(report)
      return runSingleton<DueEvent>(context, name, version$, (holding, emit) => {
        const onCutOff = (event: DueEvent): void => {
          report.add(event)
          emit(event)
        }
        const log = runLog(name, holding.term, propose, store$)
        const mark = markers.inTerm(holding.term, log)
        return dueRuns(name, resolved, { ...context, ...holding, dispatch, log, mark, onCutOff, onOddTime: report.oddTime }).pipe(
          tap((event) => report.add(event)),
        )
      }).pipe(finalize(() => dueReports.delete(report)))
    })
  }

/** A singleton that can still emit while it is stopped. A new version cuts no run off. */
const runSingleton = <T>(
  { singletons }: SharedContext,
  name: string,
  version$: Observable<number>,
  work: (holding: HeldJob, emit: (event: T) => void) => Observable<T>,
): Observable<T> =>
  new Observable((subscriber) =>
    singletons.run(name, (holding) => work(holding, (event) => subscriber.next(event)), version$.pipe(take(1))).subscribe(subscriber),
  )

/** Says what the error of a singleton leads to. The process may end before a log is written. */
const warnOfFailure = (name: string, error: unknown): void =>
  warn(
    `The singleton ${JSON.stringify(name)} failed: ${failureText(error)}. Its stream ends with that error, and an error that no subscriber handles ends the process. To go on, add \`.pipe(retry({ delay: 1_000 }))\`.`,
  )

/** Emits each active version under which a job may run. Throws `InvalidOption`. */
const versionsFor = (options: JobOptions, { waitEnded$, store$, version: own }: JobsContext): Observable<number> => {
  const { since } = withDefaults({ since: 1 }, options)
  whole(1, own)('since', since)
  return waitEnded$.pipe(
    concatMap(() => store$),
    map(({ version }) => version),
    distinctUntilChanged(),
    filter((version) => version >= since),
  )
}

/** Each claim is an entry of its own, and repeats by itself while there is no leader. */
const maxClaims = 1_000

const createClaimTick = (context: SharedContext): StoreJobs['claimTick'] => {
  const { raft, propose, clock, isStopped$, maxPending, scheduler, random = Math.random } = context
  const wallNow = wallNowOf(scheduler)
  const unsure = (cause: unknown): never => {
    throw new DispatchError({ _tag: 'Indeterminate' }, { cause })
  }
  let claims = 0
  return async (name, time, options) => {
    checkJobName(name)
    const at = parseTime('at', time)
    whole(0)('at', at)
    const signal = signalIn(options)
    if (present(raft.stopped$) !== null) throw new DispatchError({ _tag: 'Stopped' })
    if (claims >= Math.min(maxPending, maxClaims)) throw new DispatchError({ _tag: 'Overloaded', limit: 'maxPending' })
    claims++
    const claimed$ = propose({ _tag: 'ClaimTick', term: null, tick: { name, at, by: randomId(random), hasEnded: true } })
    const ended$ = merge(whenAborted(signal), raft.stopped$).pipe(map(unsure))
    const result$ = clock
      .until(({ _tag }) => _tag !== 'Pending')
      .pipe(concatMap(({ _tag }) => (_tag === 'Wrong' || isStopped$.value ? of(null) : claimed$)))
    const result = await firstValueFrom(merge(ended$, result$)).finally(() => claims--)
    if (result?.verdict === 'Late') isAhead(result.last, wallNow(), context.onTrouble)
    return result?.verdict === 'Granted'
  }
}
