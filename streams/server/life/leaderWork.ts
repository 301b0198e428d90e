import {
  BehaviorSubject,
  concat,
  defer,
  distinctUntilChanged,
  EMPTY,
  filter,
  finalize,
  map,
  merge,
  NEVER,
  type Observable,
  type ObservableInput,
  switchMap,
  take,
  takeUntil,
  tap,
} from 'rxjs'
import type { HostSignal } from '../../base/abort.js'
import type { CallHandle } from '../../base/calls/callHandle.js'

/** The work of one term. */
export type Work<T> = (term: number, closing$: Observable<void>, signal: HostSignal) => ObservableInput<T>

/** Ends a call as `Stopped`. */
type Refuse = () => void

/** The stages in which the work ends, in their order. */
type Stage =
  | { readonly _tag: 'Serving' }
  /** `closing$` has emitted. No work begins, and all calls are served. */
  | { readonly _tag: 'Finishing' }
  /** The calls in flight end, and the work gets their outcomes. New calls are held, so that it sees no refusal. */
  | { readonly _tag: 'Draining'; readonly held: Refuse[] }
  /** The work is being unsubscribed. The calls of its teardown are served. */
  | { readonly _tag: 'TearingDown' }
  | { readonly _tag: 'Ended' }

/** The last term in which work has begun, and whether new calls are bound to it. */
type Lead = { readonly _tag: 'None' } | { readonly _tag: 'Binding' | 'Over'; readonly term: number }

/** If more calls than this are held, the work ends at once. */
export const maxHeldCalls = 65_536

/**
 * The work that users run at one server while it leads. The server cannot tell the calls of that work from other calls,
 * so it binds all of them to its term. `leave.ts` pauses the work for a hand-over, and `closing.ts` ends it.
 */
export class LeaderWork {
  readonly #stage$ = new BehaviorSubject<Stage>({ _tag: 'Serving' })
  #deadline = -Infinity
  readonly #closing$ = this.#when(({ _tag }) => _tag !== 'Serving')
  readonly #end$ = this.#when(({ _tag }) => _tag === 'TearingDown' || _tag === 'Ended')
  readonly #runs = new Set<{ hasListened: boolean }>()
  #lead: Lead = { _tag: 'None' }
  readonly #pauses$ = new BehaviorSubject<ReadonlyArray<object>>([])
  readonly #boundCalls$ = new BehaviorSubject(0)

  readonly #isPaused$ = this.#pauses$.pipe(
    map(() => this.#pauses$.value.length > 0),
    distinctUntilChanged(),
  )

  /** True while no job may start, because the leader hands over or closes; replays. */
  readonly isLeaving$: Observable<boolean> = merge(this.#pauses$, this.#closing$).pipe(
    map(() => this.isLeaving),
    distinctUntilChanged(),
  )

  get isLeaving(): boolean {
    return this.#pauses$.value.length > 0 || this.#stage$.value._tag !== 'Serving'
  }

  /** The number of bound calls in flight; replays. */
  readonly boundCalls$: Observable<number> = this.#boundCalls$

  /** Runs the work of one term. It begins when `term$` emits, and again after a pause, unless the server closes. */
  run<T>(term$: Observable<number>, work: Work<T>): Observable<T> {
    const begin = (term: number): Observable<T> => {
      const run = { hasListened: false }
      const closing$ = this.#closing$.pipe(tap({ subscribe: () => (run.hasListened = true) }))
      this.#runs.add(run)
      this.bindCalls(term)
      const controller = new AbortController()
      const work$ = defer(() => work(term, closing$, controller.signal)).pipe(finalize(() => this.#runs.delete(run)))
      // The signal outlasts work that has completed, so that it ends what the work has started.
      return concat(work$, NEVER).pipe(tap({ finalize: () => controller.abort() }))
    }
    const begin$ = term$.pipe(takeUntil(this.#closing$))
    return this.#isPaused$.pipe(
      switchMap((isPaused) => (isPaused ? EMPTY : begin$.pipe(switchMap(begin)))),
      takeUntil(this.#end$),
    )
  }

  /** Call it before work begins. It lasts until the lead ends or the work is paused, because a promise may go on. */
  bindCalls(term: number): void {
    this.#lead = { _tag: 'Binding', term }
  }

  /** Counts a call that has just been made until it ends, if it is bound. */
  track<Call extends Pick<CallHandle<unknown, unknown, never>, 'whenEnded'>>(call: Call, isBound = this.#lead._tag === 'Binding'): Call {
    if (!isBound) return call
    this.#boundCalls$.next(this.#boundCalls$.value + 1)
    call.whenEnded(this.#onCallEnded)
    return call
  }

  readonly #onCallEnded = (): void => this.#boundCalls$.next(this.#boundCalls$.value - 1)

  get hasBoundCalls(): boolean {
    return this.#boundCalls$.value > 0
  }

  /** Ends all work, and only then frees later calls. The pause ends with the lead, or by `resume` for that purpose. */
  pause(purpose: object): void {
    this.#pauses$.next([...this.#pauses$.value, purpose])
    this.#freeCalls()
  }

  resume(purpose: object): void {
    this.#pauses$.next(this.#pauses$.value.filter((other) => other !== purpose))
  }

  /**
   * The term in which a call that is made now must stay, because the leader has run work in it. Null if the call may
   * reach a later leader, whose work could repeat it. A leader that steps down answers with its term until the work is
   * torn down, because work may react to a refusal with its next call.
   */
  readonly termOfWork = (): number | null => (this.#lead._tag === 'Binding' ? this.#lead.term : null)

  /** True if work has begun in this term, also if the term is over. */
  readonly hasWorked = (term: number): boolean => this.#lead._tag !== 'None' && this.#lead.term === term

  readonly isRunning = (): boolean => this.#runs.size > 0

  /** True while work runs that has subscribed to `closing$`, and so will complete by itself. */
  readonly isAwaited = (): boolean => [...this.#runs].some(({ hasListened }) => hasListened)

  get isTearingDown(): boolean {
    return this.#stage$.value._tag === 'TearingDown'
  }

  /** Call it when the subscribers of `role$` have learned that the server does not lead. */
  stepDown(): void {
    this.#freeCalls()
    if (this.#pauses$.value.length > 0) this.#pauses$.next([])
  }

  #freeCalls(): void {
    if (this.#lead._tag === 'Binding') this.#lead = { ...this.#lead, _tag: 'Over' }
  }

  /** The time until which the first stages of `close()` may last. The first call of `finish` sets it. */
  get deadline(): number {
    return this.#deadline
  }

  /** Emits `closing$`. */
  finish(deadline: number): void {
    if (this.#stage$.value._tag !== 'Serving') return
    this.#deadline = deadline
    this.#stage$.next({ _tag: 'Finishing' })
  }

  holdCalls(): void {
    if (this.#stage$.value._tag === 'Finishing') this.#stage$.next({ _tag: 'Draining', held: [] })
  }

  /** Refuses a call as soon as the work cannot see that. */
  refuse(refuse: Refuse): void {
    const stage = this.#stage$.value
    if (stage._tag !== 'Draining' || !this.isRunning()) refuse()
    else if (stage.held.push(refuse) > maxHeldCalls) this.end()
  }

  /** Unsubscribes from the work for good, and then refuses the held calls. */
  readonly end = (): void => {
    const stage = this.#stage$.value
    if (stage._tag === 'TearingDown' || stage._tag === 'Ended') return
    this.#stage$.next({ _tag: 'TearingDown' })
    this.#stage$.next({ _tag: 'Ended' })
    if (stage._tag === 'Draining') for (const refuse of stage.held) refuse()
  }

  /** Emits once, as soon as the stage is such. */
  #when(isSuch: (stage: Stage) => boolean): Observable<void> {
    return this.#stage$.pipe(
      filter(isSuch),
      take(1),
      map(() => undefined),
    )
  }
}
