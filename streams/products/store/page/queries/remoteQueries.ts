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
import { hasSameItems } from '../../../../../src/hasSameItems.js'
import { InvalidOption } from '../../../../../src/options/invalidOption.js'
import {
  currentResult,
  lastResult,
  liveResult,
  noSubscriptions,
  shownResults,
  stepSubscriptions,
  type SubscriptionsEvent,
  type SubscriptionsState,
} from '../../../../../src/products/store/page/subscriptions.js'
import {
  addsRows,
  emptyJoin,
  type JoinedState,
  joinResults,
  type StateLayers,
} from '../../../../../src/products/store/page/optimisticRows.js'
import { maxStoredResults, type PageMessage, type QueryLimits } from '../../../../../src/products/store/page/messages.js'
import {
  hasValue,
  loadingResult,
  type PackedResult,
  type QueryResult,
  readBarrier,
  refuseQuery,
  type WireResult,
} from '../../../../../src/products/store/query/results.js'
import type { Queries } from '../../../../../src/products/store/query/query.js'
import { shareParts } from '../../../../../src/products/store/query/sharing.js'
import type { State } from '../../../../../src/values/state.js'
import { transitions } from '../../../../base/rx/transitions.js'
import type { Outbox, PendingCommand } from '../../dispatch/outbox.js'
import { firstLiveValue, validQueryKey } from '../../read/queryError.js'
import { externalStore, type StateReader, statesUntilStopped, untilStopped } from '../../read/stateReader.js'
import type { PageState } from '../pageState.js'
import { ConnectionLost } from '../socket.js'
import { createResultSelector, type Freshness } from './resultSelector.js'
import type { PageQueries, PageQueryOptions, QueryHost, Querying, RemoteQueries, ResultChoice } from './types.js'
import { signalIn } from '../../../../base/abort.js'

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
export const remoteQueries = <Q extends Queries = Queries>(): RemoteQueries<Q> => ({ attach: (page) => new QueryClient(page) })

/** How long a subscription outlives its last subscriber. A component that remounts then finds its result. */
const graceMs = 1_000

/**
 *   events   -s---g--s--g-------     shown, and lingering
 *   left     ----------------l--
 */
const leftAfterGrace = (event$: Observable<SubscriptionsEvent>, scheduler: SchedulerLike): Observable<SubscriptionsEvent<never>> =>
  event$.pipe(
    mergeMap((event) => {
      if (event._tag !== 'Lingering') return EMPTY
      const shown$ = event$.pipe(filter((next) => next._tag === 'Shown' && next.key === event.key))
      return of({ _tag: 'Left', key: event.key } as const).pipe(delay(graceMs, scheduler), takeUntil(shown$))
    }),
  )

/** Throws `InvalidOption` for any option of a program, such as the `linearizable` of `page.query`. */
const resultInOf = (choice: Partial<ResultChoice> = {}): ResultChoice['resultIn'] | undefined => {
  const [name] = Object.entries(choice).find(([key, value]) => key !== 'resultIn' && value !== undefined) ?? []
  if (name !== undefined) throw new InvalidOption(name, 'is not an option: a live query has none. Leave it out, or call `page.query`')
  return choice.resultIn
}

/** Runs `stepSubscriptions` for one page. */
class QueryClient implements PageQueries {
  readonly page$: BehaviorSubject<PageState>
  readonly kept$ = new BehaviorSubject<ReadonlyMap<string, PackedResult>>(new Map())
  readonly message$ = new Subject<PageMessage>()
  refusals = 0
  readonly #event$ = new Subject<SubscriptionsEvent<PageState>>()
  readonly #changed$ = new Subject<void>()
  /** Each is subscribed to while its query is shown. */
  readonly #interests = new Map<string, Observable<never>>()
  #state: SubscriptionsState<PageState>
  #joined: JoinedState
  /** Emits when a server refuses the page. */
  readonly #refused$ = new Subject<QueryResult<never>>()
  /** For each live result: the commands that were pending when it came. It is behind the page until they have ended. */
  #awaited = new Map<string, ReadonlyArray<PendingCommand>>()
  #outbox: Outbox<PageState> | undefined
  #barriers = 0

  constructor(private readonly page: QueryHost) {
    const { page$, rootReducer, builtFor, isStoring, scheduler, stopped$ } = page
    this.#joined = emptyJoin(rootReducer)
    this.page$ = new BehaviorSubject(page$.value)
    this.#state = noSubscriptions(isStoring ? maxStoredResults : 0, builtFor)
    const received$ = page$.pipe(map((now): SubscriptionsEvent<PageState> => ({ _tag: 'Received', page: now })))
    merge(received$, leftAfterGrace(this.#event$, scheduler), this.#event$)
      .pipe(transitions(stepSubscriptions<PageState>, this.#state), takeUntil(stopped$))
      .subscribe(([state, messages]) => this.#perform(state, messages))
  }

  onWelcome(limits: QueryLimits | undefined): void {
    this.#event$.next({ _tag: 'Welcomed', limits })
  }

  held(): State {
    const { connection } = this.#state
    return connection._tag === 'Asking' ? connection.held : {}
  }

  readonly shareRows = (parts: State): State => shareParts(parts, this.held())

  onDisconnect(error: unknown): void {
    if (error instanceof ConnectionLost && error.isRefused) this.#refused$.next(refuseQuery('Denied', error.message))
    this.#event$.next({ _tag: 'Lost' })
  }

  live(): ReadonlyArray<string> {
    return [...this.kept$.value.keys()].filter((key) => liveResult(this.#state, key))
  }

  restore(results: ReadonlyMap<string, PackedResult>): void {
    this.#event$.next({ _tag: 'Restored', results })
  }

  createApi(reader: StateReader<State>, outbox: Outbox<PageState>): Querying<Queries> {
    const { stopped$ } = this.page
    this.#outbox = outbox
    const hasPending$ = outbox.changed$.pipe(
      map(() => outbox.size > 0),
      distinctUntilChanged(),
    )
    hasPending$.subscribe((hasPending) => this.#event$.next({ _tag: 'Pending', hasPending }))
    const follow = (name: string, args: unknown, resultIn = lastResult, awaited?: ReadonlyArray<PendingCommand>) => {
      const key = validQueryKey(name, args)
      const selectResult = createResultSelector()
      const freshnessOf = (result: WireResult | undefined, layers: StateLayers): Freshness => {
        if (result === undefined || result !== liveResult(this.#state, key)) return 'Stored'
        const mayLackRow =
          awaited === undefined && ((result.value ?? null) === null || 'hasGap' in result) && addsRows(this.#joined, layers)
        return mayLackRow || this.#isAnyPending(awaited ?? this.#awaited.get(key)) ? 'Behind' : 'Live'
      }
      const current = (): QueryResult<unknown> => {
        const result = resultIn(this.#state, key)
        const layers = { received: this.#state.page!.state, committed: reader.getState(), optimistic: reader.optimistic.getState() }
        return selectResult(result, freshnessOf(result, layers), layers)
      }
      const result$ = merge(this.#interestIn(key), this.#changed$, outbox.changed$, this.page$).pipe(map(current), distinctUntilChanged())
      return { current, result$: statesUntilStopped(result$, stopped$, this.page) }
    }
    return {
      query$: (name: string, args?: unknown, choice?: ResultChoice) => follow(name, args, resultInOf(choice)).result$,
      queryStore: (name: string, args?: unknown, choice?: ResultChoice) => {
        const { current, result$ } = follow(name, args, resultInOf(choice))
        return externalStore(result$, current, loadingResult)
      },
      query: async (name: string, args?: unknown, options?: PageQueryOptions) => {
        const signal = signalIn(options, ['linearizable', 'signal'])
        const awaited = this.#pending()
        const ask = (query: string, input: unknown): Promise<unknown> =>
          firstLiveValue(untilStopped(merge(this.#refused$, follow(query, input, currentResult, awaited).result$), stopped$), signal)
        if (options?.linearizable) await ask(readBarrier, this.#barriers++)
        return ask(name, args)
      },
    }
  }

  /** All of the new state can be read before any stream emits, so a subscriber never sees two places in the log. */
  #perform(state: SubscriptionsState<PageState>, messages: ReadonlyArray<PageMessage>): void {
    const { rootReducer, isStoring } = this.page
    const before = this.#state.page
    const page = state.page!
    const isLoading = page.state === rootReducer.initial
    this.#state = state
    const live = [...state.subscriptions.keys()].filter((key) => liveResult(state, key))
    this.#awaited = new Map(live.map((key) => [key, this.#awaited.get(key) ?? this.#pending()]))
    this.#joined = isLoading ? emptyJoin(rootReducer) : joinResults(this.#joined, page.state, shownResults(state), rootReducer.initial)
    for (const message of messages) this.message$.next(message)
    if (page !== before || this.#joined.state !== this.page$.value.state) this.page$.next({ ...page, state: this.#joined.state })
    if (isStoring) this.#keep()
    this.#changed$.next()
  }

  /** The commands that the results lack, oldest first. */
  #pending(): ReadonlyArray<PendingCommand> {
    return this.#outbox!.unapplied(this.#state.page!)
  }

  /** Commands end in order, so the oldest pending one decides. */
  #isAnyPending(commands: ReadonlyArray<PendingCommand> = []): boolean {
    return commands.length > 0 && commands.includes(this.#pending()[0]!)
  }

  /** A reference count: the query is `Shown` while this has a subscriber. Emits nothing. */
  #interestIn(key: string): Observable<never> {
    const open = (): Observable<never> =>
      new Observable<never>(() => {
        this.#event$.next({ _tag: 'Shown', key })
        return () => {
          this.#interests.delete(key)
          this.#event$.next({ _tag: 'Lingering', key })
        }
      }).pipe(share())
    return defer(() => this.#interests.get(key) ?? this.#interests.set(key, open()).get(key)!)
  }

  /** Publishes the results that offline storage should keep. */
  #keep(): void {
    const kept = new Map([...this.#state.results].flatMap(([key, result]) => (hasValue(result) ? [[key, result] as const] : [])))
    for (const key of this.live()) if (!hasValue(liveResult(this.#state, key)!)) this.refusals++
    if (!hasSameItems([...kept].flat(), [...this.kept$.value].flat())) this.kept$.next(kept)
  }
}
