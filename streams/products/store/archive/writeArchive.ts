import {
  BehaviorSubject,
  defer,
  distinctUntilChanged,
  EMPTY,
  exhaustMap,
  filter,
  map,
  merge,
  mergeMap,
  type Observable,
  repeat,
  Subject,
  switchMap,
  takeWhile,
  timer,
} from 'rxjs'
import { doubled } from '../../../../src/doubled.js'
import { type ClockReading, trackClock } from '../../../../src/products/store/archive/retention.js'
import { stepWriter, type WriterEffect, type WriterEvent } from '../../../../src/products/store/archive/writer.js'
import {
  checkIntervalMs,
  initialWriterState,
  isBehindBase,
  roundDueAt,
  unsavedSince,
  type WriterSettings,
  type WriterState,
} from '../../../../src/products/store/archive/writerState.js'
import { transitions } from '../../../base/rx/transitions.js'
import { wallNowOf } from '../../../base/time/clock.js'
import { Pruner } from './prune.js'
import { performEffect, type TaskContext } from './tasks.js'

/** Retention runs this soon after a start or a failure. Each further failure doubles the pause. */
const pruneSoonMs = 60_000

/**
 * Runs the writer's step on the events of a replica, and performs its effects. Emits each state. After the role
 * `Closing` it completes as soon as the archive has everything, and at a fork it completes at once. Unsubscribing
 * aborts the calls in flight.
 */
export const writeArchive = (input$: Observable<WriterEvent>, context: TaskContext & WriterSettings): Observable<WriterState> =>
  defer(() => {
    const { scheduler } = context
    const state$ = new BehaviorSubject(initialWriterState(context))
    const effect$ = new Subject<WriterEffect>()
    const answer$ = effect$.pipe(mergeMap((effect) => performEffect(context, effect)))
    // The timer repeats until the round begins, in case it has fired early.
    const timer$ = state$.pipe(
      map(roundDueAt),
      distinctUntilChanged(),
      switchMap((dueAt) => (dueAt === Infinity ? EMPTY : timer(Math.max(0, dueAt - scheduler.now()), 1, scheduler))),
      map((): WriterEvent => ({ _tag: 'TimerFired' })),
    )
    return merge(answer$, timer$, pruneRegularly(state$, context), input$).pipe(
      transitions((state: WriterState, event: WriterEvent) => stepWriter(state, event, scheduler.now()), state$.value),
      map(([state, effects]) => {
        state$.next(state)
        for (const effect of effects) effect$.next(effect)
        return state
      }),
      takeWhile((state) => state.problems.fork === null && (state.role !== 'Closing' || unsavedSince(state) < Infinity), true),
    )
  })

const ownsNewestBase = (state: WriterState): boolean => state.coverage !== null && !isBehindBase(state)

/** Promised entries show that a running leader shares this sink. A follower would only repeat that leader's deletes. */
const leavesRetentionToLeader = ({ role, promised, problems }: WriterState): boolean =>
  role === 'Follower' && promised.entries.size > 0 && problems.retention === null

const pruneRegularly = (state$: BehaviorSubject<WriterState>, context: TaskContext & WriterSettings): Observable<WriterEvent> => {
  const { scheduler, keepMs, mayPrune } = context
  const wallNow = wallNowOf(scheduler)
  let clock: ClockReading = { wallMs: wallNow(), at: scheduler.now(), steadyMs: 0 }
  const intervalMs = checkIntervalMs(context)
  const soonMs = Math.min(pruneSoonMs, intervalMs)
  const pruner = new Pruner(context, keepMs)
  let failures = 0
  const pauseMs = (): number => (failures === 0 ? intervalMs : doubled(failures, { min: soonMs, max: intervalMs }))
  return timer(soonMs, scheduler).pipe(
    filter(() => ownsNewestBase(state$.value) && !leavesRetentionToLeader(state$.value) && mayPrune()),
    exhaustMap(() => {
      clock = trackClock(clock, wallNow(), scheduler.now())
      return pruner.run(clock)
    }),
    map((problem): WriterEvent => {
      failures = problem === null ? 0 : failures + 1
      return { _tag: 'Pruned', problem }
    }),
    repeat({ delay: () => timer(pauseMs() - soonMs, scheduler) }),
  )
}
