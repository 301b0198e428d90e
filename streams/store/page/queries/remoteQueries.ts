import {
  BehaviorSubject,
  defer,
  delay,
  distinctUntilChanged,
  EMPTY,
  filter,
  map,
  merge,
  mergeMap,
  Observable,
  of,
  type SchedulerLike,
  share,
  Subject,
  takeUntil,
} from 'rxjs'
import {
  type AskingEvent,
  type AskingState,
  liveResult,
  notAsking,
  presentResult,
  shownResults,
  stepAsking,
} from '../../../../src/store/page/subscriptions.js'
import { isSameList, joined, type Joined, type Stages, unjoined } from '../../../../src/store/page/optimisticRows.js'
import { maxStoredResults, type PageMessage, type QueryLimits } from '../../../../src/store/page/messages.js'
import { isSelected, loadingResult, type QueryResult, type Result, type Selected } from '../../../../src/store/query/results.js'
import type { Queries } from '../../../../src/store/query/query.js'
import type { State } from '../../../../src/store/values/state.js'
import type { WaitOptions } from '../../../base/abort.js'
import { transitions } from '../../../base/rx/transitions.js'
import { checkedKey, liveValue } from '../../read/queryError.js'
import { externalStore, type Reading, untilStopped } from '../../read/stateReader.js'
import type { PageState } from '../pageState.js'
import { showing } from './resultSelector.js'
import type { PageQueries, Querying, QueryingPage, RemoteQueries } from './types.js'

/**
 * For the option `queries` of `connectStore`: lets the page follow the queries of its servers. It takes only their
 * type, so their code and their rules of access stay out of the page.
 *
 * @example
 * import { query } from 'rxraft/store'
 *
 * const queries = { sum: query({ select: (state: { counter: number }) => state.counter }) } // at the server
 * const page = connectStore({ url: 'wss://example.org/store', slices: { counter }, queries: remoteQueries<typeof queries>() })
 * page.query$('sum').subscribe((sum) => console.log(sum._tag, sum.value))
 */
export const remoteQueries = <Q extends Queries = Queries>(): RemoteQueries<Q> => ({ attach: (page) => new AskingPage(page) })

/** A query is followed for so long after its last subscriber has left, who may only have moved. */
const graceMs = 1_000

/**
 *   events   -s---g--s--g-------     shown, and lingering
 *   left     ----------------l--
 */
const leftAfterGrace = (event$: Observable<AskingEvent>, scheduler: SchedulerLike): Observable<AskingEvent<never>> =>
  event$.pipe(
    mergeMap((event) => {
      if (event._tag !== 'Lingering') return EMPTY
      const shown$ = event$.pipe(filter((next) => next._tag === 'Shown' && next.key === event.key))
      return of({ _tag: 'Left', key: event.key } as const).pipe(delay(graceMs, scheduler), takeUntil(shown$))
    }),
  )

const lastResult = ({ results }: AskingState, key: string): Result | undefined => results.get(key)

/** Runs `stepAsking` for one page. */
class AskingPage implements PageQueries {
  readonly page$: BehaviorSubject<PageState>
  readonly kept$ = new BehaviorSubject<ReadonlyMap<string, Selected>>(new Map())
  readonly message$ = new Subject<PageMessage>()
  refusals = 0
  private readonly event$ = new Subject<AskingEvent<PageState>>()
  private readonly changed$ = new Subject<void>()
  /** Each is subscribed to while its query is shown. */
  private readonly interests = new Map<string, Observable<never>>()
  private state: AskingState<PageState>
  private joined: Joined

  constructor(private readonly page: QueryingPage) {
    const { page$, reducing, builtFor, isStoring, scheduler, stopped$ } = page
    this.joined = unjoined(reducing)
    this.page$ = new BehaviorSubject(page$.value)
    this.state = notAsking(isStoring ? maxStoredResults : 0, builtFor)
    const received$ = page$.pipe(map((now): AskingEvent<PageState> => ({ _tag: 'Received', page: now })))
    merge(received$, leftAfterGrace(this.event$, scheduler), this.event$)
      .pipe(transitions(stepAsking<PageState>, this.state), takeUntil(stopped$))
      .subscribe(([state, messages]) => this.perform(state, messages))
  }

  welcomed(limits: QueryLimits | undefined): void {
    this.event$.next({ _tag: 'Welcomed', limits })
  }

  held(): State {
    const { link } = this.state
    return link._tag === 'Asking' ? link.held : {}
  }

  lost(): void {
    this.event$.next({ _tag: 'Lost' })
  }

  live(): ReadonlyArray<string> {
    return [...this.kept$.value.keys()].filter((key) => liveResult(this.state, key))
  }

  restore(results: ReadonlyMap<string, Selected>): void {
    this.event$.next({ _tag: 'Restored', results })
  }

  querying(reading: Reading<State>): Querying<Queries> {
    const { stopped$ } = this.page
    const stages = (): Stages => ({
      parts: this.state.page!.state,
      committed: reading.getState(),
      optimistic: reading.optimistic.getState(),
    })
    const follow = (name: string, args: unknown, resultIn = lastResult) => {
      const key = checkedKey(name, args)
      const show = showing()
      const present = (): QueryResult<unknown> => {
        const result = resultIn(this.state, key)
        return show(result, result === liveResult(this.state, key), stages)
      }
      const result$ = merge(this.interestIn(key), this.changed$, reading.optimistic$).pipe(map(present), distinctUntilChanged())
      return { present, result$: untilStopped(result$, stopped$) }
    }
    return {
      query$: (name: string, args?: unknown) => follow(name, args).result$,
      queryStore: (name: string, args?: unknown) => {
        const { present, result$ } = follow(name, args)
        return externalStore(result$, present, loadingResult)
      },
      query: async (name: string, args?: unknown, options?: WaitOptions) => liveValue(follow(name, args, presentResult).result$, options),
    } as Querying<Queries>
  }

  /** All of the new state can be read before any stream emits, so a subscriber never sees two places in the log. */
  private perform(state: AskingState<PageState>, messages: ReadonlyArray<PageMessage>): void {
    const { reducing, isStoring } = this.page
    const before = this.state.page
    const page = state.page!
    const isLoading = page.state === reducing.initial
    this.state = state
    this.joined = isLoading ? unjoined(reducing) : joined(this.joined, page.state, shownResults(state), reducing.initial)
    for (const message of messages) this.message$.next(message)
    if (page !== before || this.joined.state !== this.page$.value.state) this.page$.next({ ...page, state: this.joined.state })
    if (isStoring) this.keep()
    this.changed$.next()
  }

  /** Emits nothing. Its query is shown while it has a subscriber. */
  private interestIn(key: string): Observable<never> {
    const open = (): Observable<never> =>
      new Observable<never>(() => {
        this.event$.next({ _tag: 'Shown', key })
        return () => {
          this.interests.delete(key)
          this.event$.next({ _tag: 'Lingering', key })
        }
      }).pipe(share())
    return defer(() => this.interests.get(key) ?? this.interests.set(key, open()).get(key)!)
  }

  private keep(): void {
    const kept = new Map([...this.state.results].flatMap(([key, result]) => (isSelected(result) ? [[key, result] as const] : [])))
    for (const key of this.live()) if (!isSelected(liveResult(this.state, key)!)) this.refusals++
    if (!isSameList([...kept].flat(), [...this.kept$.value].flat())) this.kept$.next(kept)
  }
}
