import {
  BehaviorSubject,
  concatMap,
  defer,
  distinctUntilChanged,
  filter,
  finalize,
  map,
  type MonoTypeOperatorFunction,
  type Observable,
  race,
  type SchedulerLike,
  take,
  tap,
  timer,
} from 'rxjs'
import { printable } from '../../base/text/printable.js'
import { messageOf } from '../../../src/thrown.js'

/**
 * The runs of a store's schedules and due rows, which a hand-over lets end.
 *
 *   a run      -^------|--
 *   drain      ----^------
 *   hand-over  --------^--     or after `drainMs`
 */
export class Runs {
  readonly #count$ = new BehaviorSubject(0)
  readonly #drains$ = new BehaviorSubject(0)

  /** True while no run may start; replays. */
  readonly isDraining$: Observable<boolean> = this.#drains$.pipe(
    map(() => this.isDraining),
    distinctUntilChanged(),
  )

  constructor(
    private readonly drainMs: number,
    private readonly scheduler: SchedulerLike,
  ) {}

  get isDraining(): boolean {
    return this.#drains$.value > 0
  }

  get isIdle(): boolean {
    return this.#count$.value === 0
  }

  /** Counts a run, which emits only its end. Calls `onCutOff` if it is unsubscribed before that. */
  counted<T>(onCutOff: () => void): MonoTypeOperatorFunction<T> {
    return (run$) =>
      defer(() => {
        let hasEnded = false
        return run$.pipe(tap({ next: () => (hasEnded = true), unsubscribe: () => hasEnded || onCutOff() }), countedIn(this.#count$))
      })
  }

  /** Calls `start` as soon as runs may start. */
  whenAllowed<T>(start: () => Observable<T>): Observable<T> {
    return whenZero(this.#drains$).pipe(concatMap(start))
  }

  /** Calls `afterRuns` when all runs have ended, or the time is up. No run starts until its stream has ended. */
  drain<T>(afterRuns: () => Observable<T>): Observable<T> {
    return race(whenZero(this.#count$), timer(this.drainMs, this.scheduler)).pipe(concatMap(afterRuns), countedIn(this.#drains$))
  }
}

/** The error of a run, for a log. Work may throw anything, such as the parsed answer of another system. */
export const failureText = (error: unknown): string => printable(messageOf(error))

const whenZero = (count$: Observable<number>): Observable<number> =>
  count$.pipe(
    filter((count) => count === 0),
    take(1),
  )

const countedIn =
  <T>(count$: BehaviorSubject<number>): MonoTypeOperatorFunction<T> =>
  (source$) =>
    defer(() => {
      count$.next(count$.value + 1)
      return source$.pipe(finalize(() => count$.next(count$.value - 1)))
    })
