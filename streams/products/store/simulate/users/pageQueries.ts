import { type BehaviorSubject, finalize, defer, type Observable, tap } from 'rxjs'
import { type QueryResult, slicesIn } from '../../../../../src/products/store/query/results.js'
import type { Queries } from '../../../../../src/products/store/query/query.js'
import type { State } from '../../../../../src/values/state.js'
import { IterableObservable } from '../../../../base/rx/iterable.js'
import type { PendingCommand } from '../../dispatch/outbox.js'
import type { ConnectedStore } from '../../page/connectStore.js'
import type { PageState } from '../../page/pageState.js'
import { remoteQueries } from '../../page/queries/remoteQueries.js'
import type { PageQueryOptions, Querying, RemoteQueries } from '../../page/queries/types.js'
import { validQueryKey } from '../../read/queryError.js'
import { externalStore } from '../../read/stateReader.js'
import { createCursorCipher } from '../../serve/signing.js'
import type { History } from '../checks/history.js'
import { OwnWrites } from '../checks/ownWrites.js'
import { Results, type Sight } from '../checks/results.js'
import type { Cluster } from '../cluster/cluster.js'
import type { PageParts } from './pageParts.js'

export type QueryingStore = ConnectedStore<State> & Querying<Queries>

interface Asked {
  readonly name: string
  readonly input: unknown
  readonly present: () => QueryResult<unknown>
  subscribers: number
}

/** Notes what the code of one page asks for, and has all results checked whenever the page has changed. */
export class PageQueries {
  /** For `connectStore`. */
  readonly option: RemoteQueries = {
    attach: (page) => {
      this.page$ = page.page$
      const client = remoteQueries().attach(page)
      const createApi = client.createApi.bind(client)
      client.createApi = (reader, outbox) => {
        this.unapplied = () => outbox.unapplied(page.page$.value)
        client.message$.subscribe(() => this.ownWrites.onMessage())
        return createApi(reader, outbox)
      }
      return client
    },
  }
  private readonly asked = new Map<string, Asked>()
  private readonly results: Results
  private readonly ownWrites: OwnWrites
  private page$!: BehaviorSubject<PageState>
  private unapplied = (): ReadonlyArray<PendingCommand> => []
  private store!: QueryingStore
  private isCheckDue = false

  constructor(
    private readonly parts: PageParts,
    private readonly cluster: Cluster,
    private readonly queries: Queries,
  ) {
    this.ownWrites = new OwnWrites(parts.name, cluster.run.story, () => this.unapplied())
    this.results = new Results(parts.name, parts.code, cluster.checks, cluster.run.story, () => parts.process.scheduler.wallNow())
  }

  /** The state of the page without the rows of its results. */
  get view(): State {
    return { ...this.parts.code.rootReducer.initial, ...slicesIn(this.page$.value.state) }
  }

  /** The store for the code of the page. */
  watched(store: QueryingStore): QueryingStore {
    this.store = store
    this.page$.subscribe(() => this.checkSoon())
    store.status$.subscribe(() => this.checkSoon())
    this.checkAdmissions()
    return {
      ...store,
      query$: (name: string, args?: unknown) => new IterableObservable(this.follow(name, args)),
      query: async (name: string, args?: unknown, options?: PageQueryOptions) => {
        const following = this.follow(name, args).subscribe()
        return store.query(name, args, options).finally(() => following.unsubscribe())
      },
      queryStore: (name: string, args?: unknown) => {
        const { getState, getInitialState } = store.queryStore(name, args)
        return externalStore(this.follow(name, args), getState, getInitialState())
      },
    }
  }

  /** True if each query that has a subscriber is answered, as of this index or a later one. */
  haveCaughtUp({ changes }: History, index: number): boolean {
    const sight = this.sight()
    const waits = ({ subscribers, present }: Asked): boolean => subscribers > 0 && ['Loading', 'Stored'].includes(present()._tag)
    if ([...this.asked.values()].some(waits)) return false
    return changes.some((change) => change.index >= index && this.results.areCurrent(change, sight))
  }

  private checkAdmissions(): void {
    let index = 0
    this.store.connection$.subscribe(({ _tag }) => {
      if (_tag === 'Connecting') index = this.cluster.checks.history.last.index
      if (_tag === 'Following' && this.store.status.getState().fit === 'Current') this.results.checkAdmission(this.page$.value, index)
    })
  }

  private follow(name: string, input: unknown): Observable<QueryResult<unknown>> {
    const key = validQueryKey(name, input)
    return defer(() => {
      const asked = this.asked.get(key) ?? { name, input, present: this.store.queryStore(name, input).getState, subscribers: 0 }
      this.asked.set(key, asked)
      if (asked.subscribers++ === 0 && !Object.hasOwn(this.page$.value.state, key)) this.ownWrites.onNewQuery(key)
      return this.store.query$(name, input).pipe(
        tap(() => this.checkSoon()),
        finalize(() => asked.subscribers--),
      )
    })
  }

  /** The streams of a page emit one after another. So the check waits until all have. */
  private checkSoon(): void {
    if (this.isCheckDue) return
    this.isCheckDue = true
    this.parts.process.after(0, () => {
      this.isCheckDue = false
      const { phase, fit } = this.store.status.getState()
      if (phase === 'Loading' || fit !== 'Current') return
      const sight = this.sight()
      this.results.check(sight)
      this.ownWrites.check(sight)
    })
  }

  /** It has the queries that were left too, because the page may still have their results. */
  private sight(): Sight {
    const { store, queries, parts, asked } = this
    const page = this.page$.value
    const cursors = createCursorCipher(parts.pagesKeys.get(page.history) ?? '')
    const asker = { user: parts.user, history: page.history, cursors }
    const results = [...asked].flatMap(([key, { name, input, present }]) =>
      Object.hasOwn(queries, name) ? [{ key, name, input, query: queries[name]!, ...asker, result: present() }] : [],
    )
    return { page, state: store.getState(), hasPending: store.status.getState().pending > 0, results }
  }
}
