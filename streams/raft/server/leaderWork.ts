import { BehaviorSubject, defer, filter, finalize, map, type Observable, type ObservableInput, switchMap, take, takeUntil, tap } from 'rxjs'

/** The work of one term. */
export type Work<T> = (term: number, closing$: Observable<void>) => ObservableInput<T>

/** Ends a call as `Stopped`. */
type Refuse = () => void

/** The stages in which the work ends, in their order. */
type Stage =
  | { readonly _tag: 'Serving' }
  /** `closing$` has emitted. No work begins, and all calls are served. */
  | { readonly _tag: 'Finishing' }
  /** The calls in flight end, and the work gets their outcomes. New calls are held, so that it sees no refusal. */
  | { readonly _tag: 'Settling'; readonly held: Refuse[] }
  /** The work is being unsubscribed. The calls of its teardown are served. */
  | { readonly _tag: 'TearingDown' }
  | { readonly _tag: 'Ended' }

/** The last term in which work has begun. */
type Lead = { readonly _tag: 'None' } | { readonly _tag: 'Leading' | 'Over'; readonly term: number }

/** If more calls than this are held, the work ends at once. */
export const maxHeldCalls = 65_536

/** The work that users run in `whileLeading` at one server. `closing.ts` moves it through its stages. */
export class LeaderWork {
  readonly #stage$ = new BehaviorSubject<Stage>({ _tag: 'Serving' })
  #deadline = -Infinity
  readonly #closing$ = this.#when(({ _tag }) => _tag !== 'Serving')
  readonly #end$ = this.#when(({ _tag }) => _tag === 'TearingDown' || _tag === 'Ended')
  readonly #runs = new Set<{ hasListened: boolean }>()
  #lead: Lead = { _tag: 'None' }

  /** Runs the work of one term. It begins when `term$` emits, unless the server closes first. */
  run<T>(term$: Observable<number>, work: Work<T>): Observable<T> {
    const begin = (term: number): Observable<T> => {
      const run = { hasListened: false }
      const closing$ = this.#closing$.pipe(tap({ subscribe: () => (run.hasListened = true) }))
      this.#runs.add(run)
      this.#lead = { _tag: 'Leading', term }
      return defer(() => work(term, closing$)).pipe(finalize(() => this.#runs.delete(run)))
    }
    return term$.pipe(takeUntil(this.#closing$), switchMap(begin), takeUntil(this.#end$))
  }

  /**
   * The term in which a call that is made now must stay, because the leader has run work in it. Null if the call may
   * reach a later leader, whose work could repeat it. A leader that steps down answers with its term until the work is
   * torn down, because work may react to a refusal with its next call.
   */
  readonly termOfWork = (): number | null => (this.#lead._tag === 'Leading' ? this.#lead.term : null)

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
    if (this.#lead._tag === 'Leading') this.#lead = { ...this.#lead, _tag: 'Over' }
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
    if (this.#stage$.value._tag === 'Finishing') this.#stage$.next({ _tag: 'Settling', held: [] })
  }

  /** Refuses a call as soon as the work cannot see that. */
  refuse(refuse: Refuse): void {
    const stage = this.#stage$.value
    if (stage._tag !== 'Settling' || !this.isRunning()) refuse()
    else if (stage.held.push(refuse) > maxHeldCalls) this.end()
  }

  /** Unsubscribes from the work for good, and then refuses the held calls. */
  readonly end = (): void => {
    const stage = this.#stage$.value
    if (stage._tag === 'TearingDown' || stage._tag === 'Ended') return
    this.#stage$.next({ _tag: 'TearingDown' })
    this.#stage$.next({ _tag: 'Ended' })
    if (stage._tag === 'Settling') for (const refuse of stage.held) refuse()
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
