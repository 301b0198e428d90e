import { isAlarmed } from '../../../../src/products/service/hashCheck/hashCheck.js'
import type { TimeSliced } from '../../../../src/timeSlices.js'
import { createStateCompleter } from '../../../../src/values/initialPaths.js'
import type { ReplicaState } from '../../../../src/products/store/log/replica.js'
import type { BatchName, LogPosition } from '../../../../src/products/store/page/messages.js'
import type { CaughtUp } from '../../../../src/products/store/page/server.js'
import type { State } from '../../../../src/values/state.js'
import { addFootprint, budgetOf } from '../../../../src/products/store/changes/footprint.js'
import { diff } from '../../../../src/values/diff.js'
import { applyPatches } from '../../../../src/values/applyPatches.js'
import { stateToJson } from '../../../../src/values/json.js'
import type { StoreInternals } from '../internals.js'
import { type ChangeText, changeText, type Feed, type Feeds, type FeedText, messageOf, type PageConnection, sliceText } from './feed.js'
import type { ResolvedServeStore } from './options.js'
import { Ring } from './ring.js'
import { SnapshotCache, type SnapshotShare } from './snapshotCache.js'

/** A message holds more than one change, up to this size. */
const messageBytes = 1 << 16

/** Before every change that a ring has. */
const beforeAll = -1

/**
 * The feeds of a server without a `view`. They share a ring with a change for each entry of the log, as the rings of
 * the other servers have. So a page goes on at any of them.
 */
export class WholeStateFeeds implements Feeds {
  readonly limits = undefined
  readonly pages = new Set<PageConnection>()
  readonly ring: Ring<ChangeText>
  readonly snapshots: SnapshotCache
  private state: State

  constructor(
    private readonly store: Pick<StoreInternals, 'replica$' | 'rootReducer' | 'version'>,
    { maxRingBytes }: ResolvedServeStore,
  ) {
    const { changes, state } = store.replica$.value
    const last = changes.at(-1)
    this.state = state
    this.ring = new Ring(maxRingBytes, last === undefined || last.command === null ? null : { index: last.index, term: last.term! })
    // Only snapshots get what is new in this code. The changes stay those of every server, and add it again.
    const complete = createStateCompleter(store.rootReducer.initial, store.version)
    const replica = (): ReplicaState => ({ ...store.replica$.value, state: complete({ ...store.replica$.value, state: this.state }) })
    this.snapshots = new SnapshotCache({ replica, ring: this.ring })
  }

  join(page: PageConnection, _: unknown, log: CaughtUp['log']): Feed {
    const has = log === 'Same' ? page.hello.has!.place : null
    const position = has === null || isAlarmed(this.store.replica$.value.hashCheck) ? null : this.ring.after(has)
    this.pages.add(page)
    return new WholeStateFeed(page, this, position ?? beforeAll, has?.index ?? 0)
  }

  update(replica: ReplicaState): void {
    try {
      this.advance(replica)
    } catch (error) {
      // The ring lacks a change, so no page may go on in it.
      this.state = replica.state
      this.ring.restart()
      throw error
    }
    if (replica.changes.length > 0) for (const page of this.pages) page.pump()
  }

  onIdle(): void {
    this.snapshots.onIdle()
  }

  private advance(replica: ReplicaState): void {
    const { changes, state } = replica
    // A larger change would hardly fit the ring, and its text could fill the heap. Pages get a snapshot instead.
    const maxFootprint = 2 * Math.max(this.ring.maxBytes, budgetOf(replica))
    let end = 0
    while (end < changes.length) {
      const begin = end
      const { index, term, command, session, serial } = changes[begin]!
      while (changes[end]?.index === index) end++
      const patches = changes.slice(begin, end).map((change) => change.patches)
      const next =
        end === changes.length
          ? state
          : applyPatches(
              this.state,
              patches.flatMap((make) => make()),
            )
      if (command === null || patches.reduce(addFootprint, 0) > maxFootprint) this.ring.restart()
      else this.add(next, { index, term: term! }, { session: session!, serial: serial! })
      this.state = next
    }
  }

  private add(next: State, place: LogPosition, batch: BatchName): void {
    const slices = Object.keys({ ...this.state, ...next }).flatMap((name) => {
      const patches = diff(this.state[name], next[name], [name])
      return patches.length === 0 ? [] : [sliceText(name, stateToJson(patches))]
    })
    const change = changeText(place, [batch], slices)
    const bytes = slices.reduce((sum, { text }) => sum + Buffer.byteLength(text), change.head.length)
    this.ring.add(place, change, bytes)
  }
}

/** The position of one page in the ring. */
class WholeStateFeed implements Feed {
  readonly isResumed: boolean
  /** The slices of the page. */
  private readonly names: ReadonlySet<string>
  /** The snapshot that is being made or sent. */
  private share: SnapshotShare | null = null

  /** @param minIndex is the index of the state with which the page came. No snapshot may be older. */
  constructor(
    private readonly page: PageConnection,
    private readonly feeds: Pick<WholeStateFeeds, 'pages' | 'ring' | 'snapshots'>,
    public position: number,
    private readonly minIndex: number,
  ) {
    this.isResumed = position !== beforeAll
    this.names = new Set(page.hello.slices)
  }

  get end(): number {
    return this.feeds.ring.end
  }

  *next(): TimeSliced<FeedText> {
    const { ring } = this.feeds
    if (!ring.has(this.position)) return yield* this.snapshot()
    const changes = ring.from(this.position, messageBytes)
    this.position += changes.length
    return { _tag: 'Changes', message: messageOf(changes.map((change) => this.withOwnSlices(change))) }
  }

  onSent(): void {
    this.share?.release()
    this.share = null
  }

  confirm(): void {
    // Each change names its batch.
  }

  updateUser(): boolean {
    return false
  }

  ask(): void {
    this.page.close('badMessage')
  }

  leave(): void {
    this.share?.release()
    this.feeds.pages.delete(this.page)
  }

  private *snapshot(): TimeSliced<FeedText> {
    this.share = this.feeds.snapshots.share(this.names, this.minIndex)
    const text = yield* this.share.text
    this.position = text.position
    return { ...text, _tag: 'Snapshot' }
  }

  private withOwnSlices({ head, slices }: ChangeText): ChangeText {
    return { head, slices: slices.filter(({ name }) => this.names.has(name)) }
  }
}
