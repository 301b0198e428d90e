import { EMPTY, ignoreElements, interval, type Observable, tap } from 'rxjs'
import { createStateCompleter } from '../../../../../src/values/initialPaths.js'
import type { ReplicaState } from '../../../../../src/products/store/log/replica.js'
import type { QueryLimits } from '../../../../../src/products/store/page/messages.js'
import { ComputationCache, tickMs } from '../../../../../src/products/store/query/computationCache.js'
import type { State } from '../../../../../src/values/state.js'
import { checkedNowOf } from '../../lead/clockCheck.js'
import type { PageCounts, StoreInternals } from '../../internals.js'
import { awaitReadIndex } from '../../../../server/calls/linearizableReads.js'
import type { ReportError } from '../access.js'
import type { Feed, Feeds, PageConnection } from '../feed.js'
import type { ResolvedServeStore, User } from '../options.js'
import { hasSameRights } from './sameRights.js'
import { Evaluator, type PagePrincipal } from './evaluator.js'
import { Serializer } from './serializer.js'
import { type FeedContext, ViewFeed } from './viewFeed.js'

/** A warning is given when one change reruns this many views without changing their results. */
const maxWastedRuns = 100

/** The longest key of a query. A character of it takes at most three bytes of a message. */
export const maxKeyLength = 4_096
/** The bytes of an `Ask` message without its key. */
export const askBytes = 128

/**
 * The feeds of a server with a `view`. Guarantees:
 *
 *  1. a feed has only results of the view and of the queries that its user is allowed, and names only the batches of
 *     that user;
 *  2. a change wakes only the feeds that have read a part which it changed, and those that wait for its batch.
 */
export class ViewFeeds implements Feeds, FeedContext {
  readonly limits: QueryLimits | undefined
  readonly computations: ComputationCache<ViewFeed>
  readonly evaluator: Evaluator
  readonly counts: PageCounts
  readonly readIndex$: Observable<unknown>
  readonly wallNow: () => number
  readonly run$: Observable<never>
  readonly serializer = new Serializer()
  /** Its state is the one that `getState` gives: with the slices of a version that is not active yet. */
  replica: ReplicaState
  /** By the ids of their users. */
  private readonly principals = new Map<string | null, Map<PagePrincipal, Set<ViewFeed>>>()
  private readonly complete: (replica: ReplicaState) => State
  /** The principals whose view has run at this replica, and has stayed the same. Null: that was reported. */
  private wastedRuns: Set<PagePrincipal> | null = new Set()
  private count = 0

  constructor(
    store: Pick<
      StoreInternals,
      'replica$' | 'rootReducer' | 'version' | 'readIndex' | 'scheduler' | 'pageCounts' | 'codeMonitor' | 'clock'
    >,
    private readonly options: ResolvedServeStore,
    readonly report: ReportError,
  ) {
    const { queries, maxQueries, maxMessageBytes } = options
    this.limits = queries && { maxQueries, maxKeyLength: Math.min(maxKeyLength, Math.floor((maxMessageBytes - askBytes) / 3)) }
    this.complete = createStateCompleter(store.rootReducer.initial, store.version)
    this.replica = this.withAllSlices(store.replica$.value)
    this.computations = new ComputationCache(this.replica.state)
    this.evaluator = new Evaluator(options, report, store.codeMonitor)
    this.counts = store.pageCounts
    this.readIndex$ = awaitReadIndex(store)
    this.wallNow = checkedNowOf(store.clock, options.scheduler)
    const tick = (): void => this.computations.tick().forEach((feed) => feed.wake(false))
    this.run$ = queries === undefined ? EMPTY : interval(tickMs, options.scheduler).pipe(tap(tick), ignoreElements())
  }

  join(page: PageConnection, user: User | null): Feed {
    return new ViewFeed(page, user, this)
  }

  update(replica: ReplicaState): void {
    const { changes } = replica
    const isReplaced = changes.some(({ command }) => command === null)
    this.replica = this.withAllSlices(replica)
    this.serializer.clear()
    this.wastedRuns?.clear()
    for (const feed of this.computations.update(this.replica.state, isReplaced)) feed.wake(isReplaced)
    changes.forEach(({ index, command, session, serial }, i) => {
      if (command === null || changes[i - 1]?.index === index) return
      for (const feeds of this.principals.get(command.user ?? null)?.values() ?? [])
        for (const feed of feeds) feed.onUserBatch({ session: session!, serial: serial! }, index)
    })
  }

  onIdle(): void {
    this.serializer.clear()
  }

  /**
   * Adds a feed to the principal of its user. That invalidates all runs which have read the user, also for other pages:
   * the application may have mutated the object.
   */
  register(feed: ViewFeed, user: User | null): PagePrincipal {
    const id = user?.id ?? null
    const ofUser = this.principals.get(id) ?? new Map<PagePrincipal, Set<ViewFeed>>()
    const principal = [...ofUser.keys()].find((one) => hasSameRights(one.user, user)) ?? { key: String(++this.count), user, revision: 0 }
    const feeds = ofUser.get(principal) ?? new Set()
    if (user !== null) {
      principal.user = user
      principal.revision++
      for (const other of feeds) other.wake(false)
    }
    this.principals.set(id, ofUser.set(principal, feeds.add(feed)))
    return principal
  }

  unregister(feed: ViewFeed, principal: PagePrincipal): void {
    const id = principal.user?.id ?? null
    const ofUser = this.principals.get(id)
    ofUser?.get(principal)?.delete(feed)
    if (ofUser?.get(principal)?.size === 0) ofUser.delete(principal)
    if (ofUser?.size === 0) this.principals.delete(id)
  }

  countWastedRun(principal: PagePrincipal): void {
    if (this.wastedRuns === null || this.wastedRuns.add(principal).size < maxWastedRuns) return
    this.wastedRuns = null
    this.options.onTrouble(
      `A change ran the views of ${maxWastedRuns} users who did not see it. A view that filters a collection runs at each change of it: use \`where\`.`,
    )
  }

  private withAllSlices(replica: ReplicaState): ReplicaState {
    const state = this.complete(replica)
    return state === replica.state ? replica : { ...replica, state }
  }
}
