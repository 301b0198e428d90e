import { filter, type Observable } from 'rxjs'
import type { TimeSliced } from '../../../../src/service/timeSlices.js'
import type { ReplicaState } from '../../../../src/store/log/replica.js'
import { hashing } from '../../../../src/store/page/hash.js'
import {
  type Ask,
  type BatchName,
  type LogPosition,
  maxStoredResults,
  type QueryLimits,
  type Ready,
} from '../../../../src/store/page/messages.js'
import type { Computations } from '../../../../src/store/query/computationCache.js'
import type { State } from '../../../../src/store/values/state.js'
import type { Turns } from '../../../base/rx/inTurn.js'
import { inTimeSlices } from '../../../raft/stateMachine/inTimeSlices.js'
import type { ReportError } from '../access.js'
import { changeText, type Feed, type FeedText, type Follower, messageOf, needsSnapshot } from '../feed.js'
import type { User } from '../options.js'
import type { Parts, Viewer, Want } from './evaluator.js'
import type { Texts } from './serializer.js'

/** What the feeds of one server share. */
export interface FeedSource {
  /** One change may wake all pages. Their rounds take turns, so that they cause no election. */
  readonly turns: Turns
  readonly limits: QueryLimits | undefined
  readonly replica: ReplicaState
  readonly computations: Computations<ViewFeed>
  readonly parts: Parts
  readonly texts: Texts
  readonly report: ReportError
  enter(feed: ViewFeed, user: User | null): Viewer
  exit(feed: ViewFeed, viewer: Viewer): void
  ranInVain(viewer: Viewer): void
}

/** A page that is behind by more batches of its user gets a snapshot. */
const maxBatches = 1_000

/**
 * The view and the queries of one page. It works in rounds. A round takes all parts of the page's state at the present
 * place in the log, and sends how they differ from those that the page has. So a slow page skips places, and needs no
 * queue.
 *
 *   changes   -a-b-c-d-e------
 *   rounds    -A---.-D-.-E----     the first round is long
 */
export class ViewFeed implements Feed {
  readonly isResumed = false
  private viewer: Viewer
  private readonly wants = new Map<string, Want>()
  /** The hashes of the parts that the page had when it came. They count only for the first snapshot. */
  private readonly hashes: Map<string, unknown>
  /** `Asking`: the page has not named all its queries yet. `Due`: its parts may have changed. */
  private phase: 'Asking' | 'Due' | 'Current'
  /** True while a round waits for its first turn. It has read nothing yet. */
  private isInLine = false
  /** What the page has. Null: it needs a snapshot. */
  private sent: Seen | null = null
  /** The number of times that no change led to the next state. */
  private restarts = 0
  /** The batches of the user that the page has not been told of. */
  private batches: BatchName[] = []
  /** The page knows, or will be told, that its state has all batches up to this index. */
  private confirmedIndex = 0

  constructor(
    private readonly page: Follower,
    user: User | null,
    private readonly source: FeedSource,
  ) {
    const { holds, asks = false } = page.hello
    this.hashes = new Map(holds?.user === (user?.id ?? null) ? Object.entries(holds.hashes) : [])
    this.phase = asks && source.limits !== undefined ? 'Asking' : 'Due'
    this.viewer = source.enter(this, user)
  }

  next(): Observable<FeedText> | null {
    if (this.phase !== 'Due') return null
    const { texts, turns } = this.source
    this.isInLine = true
    return texts.sharing(inTimeSlices(turns, () => this.guardedRound())).pipe(filter((text) => text !== null))
  }

  /** `isReplaced`: no change leads to the present state. */
  wake(isReplaced: boolean): void {
    if (isReplaced) this.restarts++
    if (this.phase !== 'Current') return
    this.phase = 'Due'
    this.page.pump()
  }

  /** Takes a new batch of the page's user. */
  hear(batch: BatchName, index: number): void {
    const { hello, session } = this.page
    if (hello.inherits !== false || batch.session === session) this.confirm(batch, index)
  }

  confirm(batch: BatchName, index: number): void {
    if (this.source.replica.appliedIndex < index || this.confirmedIndex >= index) return
    this.confirmedIndex = index
    const isBehind = this.batches.push(batch) > maxBatches
    if (isBehind) this.batches = []
    this.wake(isBehind)
  }

  renew(user: User | null): boolean {
    const former = this.viewer
    this.viewer = this.source.enter(this, user)
    if (this.viewer !== former) this.source.exit(this, former)
    this.wake(false)
    return this.viewer !== former && !this.isInLine
  }

  ask(message: Ask | Ready): void {
    if (message._tag === 'Ask' && !this.takes(message)) return this.page.close('badMessage')
    if (message._tag === 'Ready' && this.phase === 'Asking') this.phase = 'Current'
    this.wake(false)
  }

  leave(): void {
    this.source.computations.leave(this)
    this.source.exit(this, this.viewer)
  }

  /** False if the page has broken a limit that it was told. */
  private takes({ query: key, wants, hash }: Ask): boolean {
    const { limits, parts } = this.source
    this.hashes.delete(key)
    this.wants.delete(key)
    if (wants === 'Nothing') return true
    if (limits === undefined || key.length > limits.maxKeyLength) return false
    const question = parts.questionIn(key)
    const wantsResult = wants !== 'Right'
    const followed = [...this.wants.values()].filter((want) => want.wantsResult).length
    if (question === null || this.wants.size >= limits.maxQueries + maxStoredResults || (wantsResult && followed >= limits.maxQueries))
      return false
    this.wants.set(key, { question, wantsResult, isSpare: wants === 'Spare' })
    if (hash !== undefined && this.phase === 'Asking') this.hashes.set(key, hash)
    return true
  }

  private *guardedRound(): TimeSliced<FeedText | null> {
    try {
      return yield* this.round()
    } catch (error) {
      this.source.report('`view` has failed, and the pages of that user are disconnected', error)
      this.page.close('bug')
      return null
    }
  }

  private *round(): TimeSliced<FeedText | null> {
    const { source, page, viewer, restarts, batches } = this
    const { replica, computations, parts, texts } = source
    const { revision } = viewer
    const before = this.sent?.restarts === restarts ? this.sent : null
    const hashes = new Map(this.hashes)
    this.hashes.clear()
    this.batches = []
    this.phase = 'Current'
    this.isInLine = false
    if (before === null) this.confirmedIndex = replica.appliedIndex
    const [making, results] = computations.follow(this, (compute) => {
      const seeing = { compute, replica, viewer }
      return [parts.view(seeing), parts.results(this.wants, seeing)] as const
    })
    const view = yield* making()
    const slices = Object.entries(view).filter(([name]) => page.hello.slices?.includes(name) !== false)
    const state = { ...Object.fromEntries(slices), ...(yield* results) }
    this.sent = { state, view, revision, restarts }
    if (before === null) return yield* this.snapshot(replica, state, hashes)
    const change = changeText(placeOf(replica), batches, yield* texts.change(before.state, state))
    if (needsSnapshot(page.hello, change)) return yield* this.snapshot(replica, state, hashes)
    if (change.slices.length > 0 || batches.length > 0) return { _tag: 'Changes', message: messageOf([change]) }
    if (view !== before.view && revision === before.revision) source.ranInVain(viewer)
    return null
  }

  private *snapshot(replica: ReplicaState, state: State, hashes: ReadonlyMap<string, unknown>): TimeSliced<FeedText> {
    const kept: string[] = []
    for (const [name, part] of Object.entries(state)) if (hashes.has(name) && hashes.get(name) === (yield* hashing(part))) kept.push(name)
    const parts = yield* this.source.texts.state(Object.fromEntries(Object.entries(state).filter(([name]) => !kept.includes(name))))
    return { _tag: 'Snapshot', replica, place: placeOf(replica), parts, ...(kept.length > 0 && { kept }) }
  }
}

/** The outcome of a round. */
interface Seen {
  readonly state: State
  readonly view: State
  readonly revision: number
  readonly restarts: number
}

/** No entry has term 0, so no ring goes on from here: a page that has a view shows its hashes at each connection. */
const placeOf = ({ appliedIndex }: ReplicaState): LogPosition => ({ index: appliedIndex, term: 0 })
