import {
  catchError,
  concat,
  concatMap,
  defer,
  EMPTY,
  endWith,
  filter,
  from,
  ignoreElements,
  map,
  type Observable,
  of,
  repeat,
  type SchedulerLike,
  take,
  timer,
} from 'rxjs'
import type { TickClaim } from '../../../../src/products/store/log/jobs.js'
import { isSamePlan, listedPlan, multipleAfter, Plan, plannedAfter, type TickAfter } from '../../../../src/products/store/log/plans.js'
import { fn, oneOf, optional, whole } from '../../../../src/options/checks.js'
import { checked } from '../../../../src/options/given.js'
import { InvalidOption } from '../../../../src/options/invalidOption.js'
import type { Time } from '../../../../src/options/time.js'
import type { HostSignal } from '../../../base/abort.js'
import { within } from '../../../base/asyncContext.js'
import { duration } from '../../../base/text/duration.js'
import { wallNowOf } from '../../../base/time/clock.js'
import { preciseNow } from '../../../base/time/defaultClock.js'
import { maxClockSkewMs } from '../../../../src/products/store/lead/clockVerdict.js'
import type { LeaderWork } from '../../../server/life/leaderWork.js'
import type { Dispatched } from '../dispatch/dispatch.js'
import type { ClockCheck } from '../lead/clockCheck.js'
import type { HangWatch } from './hangWatch.js'
import type { ProposeJob } from './log.js'
import { ownPlanOf } from './ownPlan.js'
import type { MarkRun } from './runMarkers.js'
import { failureText, type Runs } from './runs.js'
import type { Holder, HeldJob, JobOptions, Work } from './singleton.js'
import { withTimeout } from './timeout.js'

/** The options of `schedule`. Give either `everyMs` or `next`. Times are milliseconds since 1970. */
export interface ScheduleOptions extends JobOptions {
  /**
   * The work runs at each multiple of this interval since 1970, so 3,600,000 means every full hour of UTC. Default:
   * none, so give `next`.
   */
  readonly everyMs?: number
  /**
   * Returns the first planned time after the given time, for example from a cron expression, or null if there is none.
   * It may also return a `Date`, an `Instant` or a `ZonedDateTime`. Default: none, so give `everyMs`.
   *
   * If it reads the state or has a random part, the leader follows its answer within ten seconds, and may then run
   * ticks that lie before the change. To let a time from the state count only from its change on, subscribe to a new
   * schedule with `switchMap`.
   */
  readonly next?: (afterMs: number) => Time | null
  /**
   * Ticks can pass during an outage or a long run. Afterwards `last` runs the newest of these ticks, and `all` runs
   * each in order. `skip` runs the newest tick only if it is at most five seconds late. Default `last`.
   */
  readonly missed?: 'last' | 'all' | 'skip'
  /**
   * With `atMostOnce`, a run is lost if its replica dies. With `atLeastOnce`, the next leader repeats it. Default
   * `atMostOnce`.
   */
  readonly runs?: 'atMostOnce' | 'atLeastOnce'
  /**
   * A run that takes longer ends as `Failed`, and its signal is aborted. Work that ignores the signal may overlap with
   * the next run. Default: a run may take any time, and the leader warns when it has outlasted both an hour and its
   * next tick.
   */
  readonly timeoutMs?: number | undefined
}

/** One run of a schedule. */
export interface Tick extends Holder {
  /** Its planned time. It names the run, so it is a good idempotency key. */
  readonly at: number
  /** True if an earlier leader has begun this run, so some of its effects may have happened. */
  readonly isRepeat: boolean
}

/** What has happened to a tick of a schedule. `Failed`, `CutOff` and `Ahead` are also logged. */
export type ScheduleEvent =
  /** The run for the tick `at` has ended without an error. */
  | { readonly _tag: 'Done'; readonly at: number }
  /** The run has ended, and is not repeated. */
  | { readonly _tag: 'Failed'; readonly at: number; readonly error: unknown }
  /** This replica has lost the job during the run. Only with `atLeastOnce` does the next holder repeat it. */
  | { readonly _tag: 'CutOff'; readonly at: number }
  /**
   * This many ticks up to `at` do not run. If `next` has failed, the ticks from `after` on are not known, so `count`
   * is 0.
   */
  | { readonly _tag: 'Missed'; readonly at: number; readonly count: number; readonly after?: number }
  /**
   * A tick in the future is claimed, because a clock was wrong or was set back. Nothing runs until then. Claims belong
   * to the name, so rename the schedule to run it at once.
   */
  | { readonly _tag: 'Ahead'; readonly at: number }

const defaults: Required<Pick<ScheduleOptions, 'missed' | 'runs'>> = { missed: 'last', runs: 'atMostOnce' }

/** Throws `InvalidOption`. */
export const resolvedSchedule = (options: ScheduleOptions) => {
  const resolved = checked(options, defaults, {
    since: optional(whole()),
    everyMs: optional(whole()),
    next: optional(fn),
    missed: oneOf('last', 'all', 'skip'),
    runs: oneOf('atMostOnce', 'atLeastOnce'),
    timeoutMs: optional(whole()),
  })
  const { everyMs = 0, next } = resolved
  if ((everyMs === 0) === (next === undefined)) throw new InvalidOption('everyMs', 'or `next` must be given, and not both')
  return { ...resolved, next: next ?? ((afterMs: number) => multipleAfter(everyMs, afterMs)) }
}

const graceMs = 5_000
/** The wall clock may jump, so a long wait is cut into such parts. */
export const maxWaitMs = 10_000
/** Missed ticks are passed for this long in one turn, and no more than these, because virtual time stands still. */
const maxTurnMs = 4
const maxSteps = 10_000

/** True, with a warning, if the last claim keeps the schedule from running. */
export const isAhead = (last: Pick<TickClaim, 'name' | 'at'> | null, nowMs: number, onTrouble: (message: string) => void): boolean => {
  if (last === null || last.at <= nowMs + maxClockSkewMs) return false
  onTrouble(
    `The schedule ${JSON.stringify(last.name)} does not run for ${duration(last.at - nowMs)}, because a tick then is claimed already. Check the clocks. Under a new name it runs at once.`,
  )
  return true
}

interface ScheduleContext {
  readonly holding: HeldJob
  readonly propose: ProposeJob
  readonly scheduler: SchedulerLike
  readonly runs: Runs
  readonly leaderWork: Pick<LeaderWork, 'isLeaving' | 'isLeaving$'>
  readonly clock: Pick<ClockCheck, 'usable$'>
  readonly mark: MarkRun
  readonly hangWatch: HangWatch
  readonly onCutOff: (at: number) => void
  readonly onTrouble: (message: string) => void
}

/**
 * Runs a schedule while this replica holds it. The ticks run one after another, each after the log has granted its
 * claim. A holder that finds another plan in the log first makes up the ticks of that plan, and then records its own.
 *
 *   former plan   -a---b-----c--     a was claimed last
 *   own plan      ---x-----y----
 *   holder        -------^------
 *   runs          -------b-y----
 */
export class ScheduleRunner {
  /** The ticks up to this time are claimed or missed. */
  #cursor = 0
  /** The plan of the last claim. Null if that claim has none, as in release 0.7.0. */
  #recorded: Plan | null = null
  /** The recorded plan counts up to this time, and the holder's own plan after it. Null while the two are the same. */
  #changesAt: number | null = null
  /** The cursor that was last reported as `Ahead`. */
  #reported: number | null = null
  /** The missed ticks up to the cursor that no event has counted yet. */
  #passed = 0
  /** The time for which `next` has first failed, until it answers again. */
  #failedAt: number | null = null
  readonly #ownAfter: TickAfter
  readonly #now: () => number

  constructor(
    private readonly name: string,
    private readonly options: ReturnType<typeof resolvedSchedule>,
    private readonly work: (tick: Tick) => Work<unknown>,
    private readonly context: ScheduleContext,
  ) {
    this.#now = wallNowOf(context.scheduler)
    this.#ownAfter = ownPlanOf(name, options.next, this.#now, context.onTrouble)
  }

  readonly event$: Observable<ScheduleEvent> = concat(
    defer(() => this.#whenAllowed(() => this.#begin())),
    defer(() => this.#whenAllowed(() => this.#next())).pipe(repeat({ delay: () => timer(0, this.context.scheduler) })),
  )

  /** The leader may begin to leave during the wait for the clock. */
  #whenAllowed(start: () => Observable<ScheduleEvent>): Observable<ScheduleEvent> {
    const { leaderWork, clock } = this.context
    return leaderWork.isLeaving$.pipe(
      filter((isLeaving) => !isLeaving),
      take(1),
      concatMap(() => clock.usable$),
      concatMap(() => (leaderWork.isLeaving ? this.#whenAllowed(start) : start())),
    )
  }

  /** A new schedule records its beginning, so that the next holder knows which ticks it has missed. */
  #begin(): Observable<ScheduleEvent> {
    const { last } = this.context.holding
    const now = Math.floor(this.#now())
    if (last === null) return this.#recordPlan(now)
    this.#cursor = last.at
    this.#recorded = Plan.is(last.plan) ? last.plan : null
    if (!isSamePlan(this.#recorded, this.#planAfter(last.at))) this.#changesAt = now
    // A schedule that is switched off makes up no tick of its former plan.
    if (this.#changesAt !== null && this.#ownAfter(last.at) === Infinity) this.#recorded = { ticks: [] }
    // A `next` that counts from now has no fixed plan. It fails only for a later time, so this reports it.
    if (this.#recorded === 'Varies') listedPlan(this.#ownAfter, now)
    const repeated$: Observable<ScheduleEvent> = last.hasEnded ? EMPTY : this.#run(last.at, true)
    return repeated$.pipe(this.context.runs.counted(() => this.context.onCutOff(last.at)))
  }

  #next(): Observable<ScheduleEvent> {
    const now = this.#now()
    if (this.#reported !== this.#cursor && isAhead({ name: this.name, at: this.#cursor }, now, this.context.onTrouble)) {
      this.#reported = this.#cursor
      return of({ _tag: 'Ahead', at: this.#cursor })
    }
    const at = this.#after(this.#cursor)
    if (at === null) return this.#passFailure(now)
    if (this.#failedAt !== null) return this.#recover(this.#failedAt)
    if (at === Infinity && this.#changesAt !== null) return this.#changePlan(this.#changesAt)
    if ((plannedAfter(this.#recorded, this.#cursor) ?? at) !== at) return this.#recordVarying()
    return at > now ? this.#wait(at - now) : this.#catchUp(at, now)
  }

  #wait(ms: number): Observable<never> {
    return timer(Math.min(Math.ceil(ms), maxWaitMs), this.context.scheduler).pipe(ignoreElements())
  }

  /** Asks for ever later times, so a failure for one time costs few ticks. The cursor never passes the present. */
  #passFailure(now: number): Observable<never> {
    this.#failedAt ??= this.#cursor
    const later = this.#cursor + Math.max(1, this.#cursor - this.#failedAt)
    this.#cursor = Math.max(this.#cursor, Math.min(later, Math.floor(now)))
    return later > now ? this.#wait(later - now) : EMPTY
  }

  /** The recorded plan ends where `next` has failed, so it is recorded anew. */
  #recover(after: number): Observable<ScheduleEvent> {
    const at = this.#cursor
    this.#failedAt = null
    if (at === after) return EMPTY
    return concat(of<ScheduleEvent>({ _tag: 'Missed', at, count: 0, after }), this.#changesAt === null ? this.#recordPlan(at) : EMPTY)
  }

  /** Passes the missed ticks from `first` on, for one turn at most, and then claims the tick that is to run. */
  #catchUp(first: number, now: number): Observable<ScheduleEvent> {
    const { missed, runs } = this.options
    const endsAt = preciseNow(this.context.scheduler) + maxTurnMs
    let at = first
    for (let steps = 1; missed !== 'all'; steps++) {
      const later = this.#after(at) ?? Infinity
      if (later > now) break
      this.#cursor = at
      this.#passed++
      at = later
      if (steps === maxSteps || preciseNow(this.context.scheduler) >= endsAt) return EMPTY
    }
    const isSkipped = missed === 'skip' && now - at > graceMs
    const count = this.#passed + Number(isSkipped)
    const missed$ = count > 0 ? of<ScheduleEvent>({ _tag: 'Missed', at: isSkipped ? at : this.#cursor, count }) : EMPTY
    this.#passed = 0
    this.#cursor = at
    if (isSkipped) return missed$
    const claimed$ = this.#claim(at, runs === 'atMostOnce')
    return concat(
      missed$,
      claimed$.pipe(
        concatMap(({ verdict, last }) => (verdict === 'Granted' ? this.#run(at, false) : this.#goOnAfter(last))),
        this.context.runs.counted(() => this.context.onCutOff(at)),
      ),
    )
  }

  /** The next holder would take a further change of the answer for new code, and pass over its ticks. */
  #recordVarying(): Observable<never> {
    this.#recorded = 'Varies'
    return this.#recordPlan(this.#cursor + 1)
  }

  /**
   * Passes over the own ticks up to `ms`. If there are none, the cursor moves only as far as a new claim must. So a
   * plan such as "an hour after the last tick" does not begin its hour anew.
   */
  #changePlan(ms: number): Observable<never> {
    if ((this.#ownAfter(this.#cursor) ?? ms) > ms) return this.#recordPlan(this.#cursor + 1)
    // A plan without a future tick usually reads its time from the state. Its past tick runs, and may set the next.
    if (this.#ownAfter(ms) === Infinity) return this.#recordVarying()
    this.context.onTrouble(
      `The plan of the schedule ${JSON.stringify(this.name)} has changed, so the past ticks of the new plan do not run.`,
    )
    return this.#recordPlan(ms)
  }

  /** Records the own plan, with the claim of a time at which nothing runs. */
  #recordPlan(at: number): Observable<never> {
    if (this.#reported === this.#cursor) this.#reported = at
    this.#changesAt = null
    this.#cursor = at
    return this.#claim(at, true).pipe(ignoreElements())
  }

  #goOnAfter(last: TickClaim | null): Observable<never> {
    this.#cursor = Math.max(this.#cursor, last?.at ?? 0)
    return EMPTY
  }

  /** The next tick to claim. Where the record of a former plan does not tell, the own plan stands in for it. */
  #after(ms: number): number | null {
    if (this.#changesAt === null) return this.#ownAfter(ms)
    const at = plannedAfter(this.#recorded, ms) ?? this.#ownAfter(ms)
    return at === null || at <= this.#changesAt ? at : Infinity
  }

  #planAfter(ms: number): Plan {
    const { everyMs } = this.options
    if (everyMs !== undefined) return { everyMs }
    return this.#recorded === 'Varies' ? 'Varies' : listedPlan(this.#ownAfter, ms)
  }

  #claim(at: number, hasEnded: boolean): ReturnType<ProposeJob> {
    const { term, token } = this.context.holding
    if (this.#changesAt === null) this.#recorded = this.#planAfter(at)
    const tick = { name: this.name, at, by: String(token), hasEnded, plan: this.#recorded }
    return this.context.propose({ _tag: 'ClaimTick', term, tick })
  }

  #run(at: number, isRepeat: boolean): Observable<ScheduleEvent> {
    const { name } = this
    const { mark, hangWatch } = this.context
    const recorded$: Observable<unknown> =
      isRepeat || this.options.runs === 'atLeastOnce' ? this.context.propose({ _tag: 'EndTick', name, at }) : of(null)
    return mark(this.#work(at, isRepeat), Number(isRepeat)).pipe(
      hangWatch.run(at, () => this.#ownAfter(this.#changesAt ?? at) ?? Infinity),
      ignoreElements(),
      endWith<never, [ScheduleEvent]>({ _tag: 'Done', at }),
      catchError((error: unknown) => {
        this.context.onTrouble(`A run of the schedule ${JSON.stringify(name)} failed: ${failureText(error)}`)
        return of<ScheduleEvent>({ _tag: 'Failed', at, error })
      }),
      concatMap((event) => recorded$.pipe(map(() => event))),
    )
  }

  #work(at: number, isRepeat: boolean): Observable<unknown> {
    const { timeoutMs } = this.options
    const { holding, runs, scheduler } = this.context
    const start = (signal: HostSignal): Observable<unknown> =>
      untilEnd(this.work({ at, isRepeat, ...holding.holder(), signal: runs.bind(signal, { term: holding.term }) }))
    const work$ = timeoutMs === undefined ? defer(() => start(holding.signal)) : withTimeout(start, timeoutMs, scheduler)
    return work$.pipe(within(holding.asyncContext))
  }
}

/** A call counts as the promise of its result. Work that returns a plain value, such as that result, has ended. */
const untilEnd = (work: Work<unknown>): Observable<unknown> => {
  try {
    return (work as Partial<Dispatched> | undefined)?.success$ ?? from(work ?? EMPTY)
  } catch {
    return EMPTY
  }
}
