import type { Observable } from 'rxjs'
import type { TimeSliced } from '../../../../../src/timeSlices.js'
import type { ReplicaState } from '../../../../../src/products/store/log/replica.js'
import { hashPart } from '../../../../../src/products/store/page/hash.js'
import {
  type Ask,
  type BatchName,
  type LogPosition,
  maxStoredResults,
  type QueryLimits,
  type Ready,
} from '../../../../../src/products/store/page/messages.js'
import type { ComputationCache, Compute } from '../../../../../src/products/store/query/computationCache.js'
import { parseQueryKey, readBarrier, uncheckedKey, type WireResult } from '../../../../../src/products/store/query/results.js'
import type { State } from '../../../../../src/values/state.js'
import type { PageCounts } from '../../internals.js'
import type { ReportError } from '../access.js'
import { changeText, type Feed, type FeedText, messageOf, type PageConnection } from '../feed.js'
import { countReason } from '../metrics.js'
import type { User } from '../options.js'
import { type Evaluator, type PagePrincipal, type QuerySubscription, reasonOf } from './evaluator.js'
import { ReadBarriers } from './readBarriers.js'
import type { Serializer } from './serializer.js'

/** What the feeds of one server share. */
export interface FeedContext {
  readonly limits: QueryLimits | undefined
  readonly replica: ReplicaState
  readonly computations: ComputationCache<ViewFeed>
  readonly evaluator: Evaluator
  readonly serializer: Serializer
  readonly report: ReportError
  readonly counts: PageCounts
  /** Emits once, when `replica` has all that was committed at the subscription. */
  readonly readIndex$: Observable<unknown>
  readonly wallNow: () => number
  register(feed: ViewFeed, user: User | null): PagePrincipal
  unregister(feed: ViewFeed, principal: PagePrincipal): void
  countWastedRun(principal: PagePrincipal): void
}

/** A page that is behind by more batches of its user gets a snapshot. */
const maxBatches = 1_000

/**
 * The view and the queries of one page. It works in rounds. A round evaluates them at the current log index, and sends
 * the difference from what the page has. So a slow page skips states, and needs no queue.
 *
 *   changes   -a-b-c-d-e------
 *   rounds    -A---.-D-.-E----     the first round is long
 */
export class ViewFeed implements Feed {
  readonly isResumed = false
  /** The number of rounds that have begun. */
  position = 0
  private principal: PagePrincipal
  private readonly subscriptions = new Map<string, QuerySubscription>()
  private readonly barriers: ReadBarriers
  /** The hashes of the parts that the page had when it came. They count only for the first snapshot. */
  private readonly hashes: Map<string, unknown>
  /** `Asking`: the page has not named all its queries yet. `Due`: its parts may have changed. */
  private phase: 'Asking' | 'Due' | 'Current'
  /** What the page has. Null: it needs a snapshot. */
  private sent: SentState | null = null
  /** Rises whenever patches will not do, and the page needs a new snapshot. */
  private restarts = 0
  /** The batches of the user that the page has not been told of. */
  private batches: BatchName[] = []
  /** The page knows, or will be told, that its state has all batches up to this index. */
  private confirmedIndex = 0

  constructor(
    private readonly page: PageConnection,
    user: User | null,
    private readonly context: FeedContext,
  ) {
    const { holds, asks = false } = page.hello
    this.hashes = new Map(holds?.user === (user?.id ?? null) ? Object.entries(holds.hashes) : [])
    this.phase = asks && context.limits !== undefined ? 'Asking' : 'Due'
    this.barriers = new ReadBarriers(context.readIndex$, () => this.wake(false))
    this.principal = context.register(this, user)
  }

  /** One round covers all news. */
  get end(): number {
    return this.phase === 'Due' ? this.position + 1 : this.position
  }

  *next(): TimeSliced<FeedText | null> {
    try {
      return yield* this.round()
    } catch (error) {
      this.context.report('`view` has failed, and the pages of that user are disconnected', error)
      this.page.close('bug')
      return null
    }
  }

  /** Asks for a round. With `isReplaced`, that sends a snapshot. */
  wake(isReplaced: boolean): void {
    if (isReplaced) this.restarts++
    if (this.phase !== 'Current') return
    this.phase = 'Due'
    this.page.pump()
  }

  /** Takes a new batch of the page's user. */
  onUserBatch(batch: BatchName, index: number): void {
    const { hello, session } = this.page
    if (hello.inherits || batch.session === session) this.confirm(batch, index)
  }

  confirm(batch: BatchName, index: number): void {
    if (this.context.replica.appliedIndex < index || this.confirmedIndex >= index) return
    this.confirmedIndex = index
    const isBehind = this.batches.push(batch) > maxBatches
    if (isBehind) this.batches = []
    this.wake(isBehind)
  }

  updateUser(user: User | null): boolean {
    const former = this.principal
    this.principal = this.context.register(this, user)
    if (this.principal !== former) this.context.unregister(this, former)
    this.wake(false)
    return this.principal !== former
  }

  ask(message: Ask | Ready): void {
    if (message._tag === 'Ask' && !this.updateSubscription(message)) return this.page.close('badMessage')
    if (message._tag === 'Ready' && this.phase === 'Asking') this.phase = 'Current'
    this.wake(false)
  }

  leave(): void {
    for (const key of this.subscriptions.keys()) this.unsubscribe(key)
    this.barriers.clear()
    this.context.computations.unsubscribe(this)
    this.context.unregister(this, this.principal)
  }

  private unsubscribe(key: string): void {
    if (this.subscriptions.get(key)?.wantsResult === true) this.context.counts.queries--
    this.hashes.delete(key)
    this.subscriptions.delete(key)
    this.barriers.delete(key)
  }

  /** Adds, changes or removes a subscription. False if the key is malformed, or the page exceeds an announced limit. */
  private updateSubscription({ query: key, wants, hash }: Ask): boolean {
    const { limits, evaluator, counts, wallNow } = this.context
    this.unsubscribe(key)
    if (wants === 'Nothing') return true
    if (limits === undefined || key.length > limits.maxKeyLength) return false
    if (parseQueryKey(key)?.name === readBarrier) {
      if (wants === 'Result') this.barriers.add(key)
      return this.barriers.size <= limits.maxQueries
    }
    const parsed = evaluator.parseKey(key)
    const wantsResult = wants !== 'Right'
    const followed = [...this.subscriptions.values()].filter((subscription) => subscription.wantsResult).length
    if (
      parsed === null ||
      this.subscriptions.size >= limits.maxQueries + maxStoredResults ||
      (wantsResult && followed >= limits.maxQueries)
    )
      return false
    this.subscriptions.set(key, { parsed, wantsResult, isSpare: wants === 'Spare', askedAt: wallNow() })
    if (wantsResult) counts.queries++
    if (hash !== undefined && this.phase === 'Asking') this.hashes.set(key, hash)
    return true
  }

  private *round(): TimeSliced<FeedText | null> {
    const { context, page, principal, restarts, batches } = this
    const { replica, computations, evaluator, serializer } = context
    const { revision } = principal
    const before = this.sent?.restarts === restarts ? this.sent : null
    const hashes = new Map(this.hashes)
    this.hashes.clear()
    this.batches = []
    this.phase = 'Current'
    this.position++
    if (before === null) this.confirmedIndex = replica.appliedIndex
    const now = context.wallNow()
    const barriers = this.barriers.results()
    const checked = new Set(this.subscriptions.keys())
    const evaluate = (compute: Compute) => {
      const round = { compute, replica, principal, now }
      return [evaluator.evaluateView(round), evaluator.evaluateQueries(this.subscriptions, round)] as const
    }
    const [finishView, packing] = computations.track(this, evaluate, now)
    const view = yield* finishView()
    const slices = Object.entries(view).filter(([name]) => page.hello.slices.includes(name))
    const results = yield* packing
    const unchecked = listUnchecked(this.sent, results, checked)
    const state = { ...Object.fromEntries(slices), ...results, ...barriers, ...(unchecked.length > 0 && { [uncheckedKey]: unchecked }) }
    this.countRefusals(results)
    this.sent = { state, view, results, unchecked, revision, restarts }
    if (before === null) return yield* this.snapshot(replica, state, hashes)
    const change = changeText(placeOf(replica), batches, yield* serializer.serializeDiff(before.state, state))
    if (change.slices.length > 0 || batches.length > 0) return { _tag: 'Changes', message: messageOf([change]) }
    if (view !== before.view && revision === before.revision) context.countWastedRun(principal)
    return null
  }

  private countRefusals(results: SentState['results']): void {
    for (const [key, result] of Object.entries(results)) {
      const reason = reasonOf(result)
      if (reason !== null && reason !== reasonOf(this.sent?.results[key])) countReason(this.context.counts.refusedQueries, reason)
    }
  }

  private *snapshot(replica: ReplicaState, state: State, hashes: ReadonlyMap<string, unknown>): TimeSliced<FeedText> {
    const kept: string[] = []
    for (const [name, part] of Object.entries(state)) if (hashes.has(name) && hashes.get(name) === (yield* hashPart(part))) kept.push(name)
    const parts = yield* this.context.serializer.serializeState(
      Object.fromEntries(Object.entries(state).filter(([name]) => !kept.includes(name))),
    )
    return { _tag: 'Snapshot', replica, place: placeOf(replica), parts, ...(kept.length > 0 && { kept }) }
  }
}

/** The outcome of a round. */
interface SentState {
  readonly state: State
  readonly view: State
  readonly results: Readonly<Record<string, WireResult>>
  readonly unchecked: ReadonlyArray<string>
  readonly revision: number
  readonly restarts: number
}

/** The list changes only when a result is removed, so it costs no message of its own. */
const listUnchecked = (before: SentState | null, results: SentState['results'], checked: ReadonlySet<string>): ReadonlyArray<string> => {
  if (before === null) return []
  const removed = Object.keys(before.results).filter((key) => !(key in results))
  return removed.length === 0 ? before.unchecked : removed.filter((key) => !checked.has(key))
}

/** No entry has term 0, so no server resumes from this position. A page with a view sends hashes when it reconnects. */
const placeOf = ({ appliedIndex }: ReplicaState): LogPosition => ({ index: appliedIndex, term: 0 })
