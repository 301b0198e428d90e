import { isDeepStrictEqual } from 'node:util'
import type { BatchName, LogPosition } from '../../../../src/store/page/messages.js'
import type { StoreParts } from '../../parts.js'
import type { State } from '../../../../src/store/reduce/reducing.js'
import type { ReplicaState } from '../../../../src/store/log/replica.js'
import type { ReportError } from '../access.js'
import { Feed, type Feeds, type Follower, sliceText, type SliceText } from '../feed.js'
import type { TunedServeStore, User } from '../options.js'
import { Readers } from './readers.js'
import { isOrdinary, type Picks, type Read, runView } from './reads.js'
import { completed } from '../../../../src/store/log/paths.js'

/** The pages of one user with the same rights. */
interface Viewer {
  user: User | null
  readonly feed: Feed
  reads: ReadonlyArray<Read>
  picks: Picks
}

/** A change that runs so many views in vain causes a warning. */
const manyViews = 100

/**
 * The feeds of a server with a `view`: one for each user who has a page here. Guarantees:
 *
 *  1. a feed holds only results of the view, and names only the batches of its own user;
 *  2. a change runs only the views that have read a part which it changed, and wakes only their pages and those of the
 *     user who dispatched it.
 */
export class UserViews implements Feeds<User | null> {
  private readonly byId = new Map<string | null, Set<Viewer>>()
  private readonly byFeed = new Map<Feed, Viewer>()
  private readonly readers = new Readers<Viewer>()
  private readonly complete: (replica: ReplicaState) => State
  private replica: ReplicaState
  private hasWarned = false
  private hasWarnedOfSlice = false

  constructor(
    private readonly store: StoreParts,
    private readonly options: TunedServeStore,
    private readonly report: ReportError,
  ) {
    this.complete = completed(store.reducing.initial, store.version)
    this.replica = this.withAllSlices(store.replica$.value)
  }

  /** The view runs anew, also for a page that has joined before: the program may have changed its user in place. */
  join(page: Follower, user: User | null): Feed | null {
    const known = [...(this.byId.get(user?.id ?? null) ?? [])].find((viewer) => hasSameRights(viewer.user, user))
    const viewer = known ?? this.open(user)
    viewer.user = user
    return this.guarded(viewer, (feed) => {
      const seen = this.run(viewer, this.replica.state)
      if (known === undefined) feed.state = seen
      else if (feed.advance(seen, placeOf(this.replica), [])) feed.pump()
      feed.pages.add(page)
      return feed
    })
  }

  leave(page: Follower, feed: Feed): void {
    const viewer = this.byFeed.get(feed)
    feed.pages.delete(page)
    if (viewer !== undefined && feed.pages.size === 0) this.close(viewer)
  }

  confirm(feed: Feed, batch: BatchName, index: number): void {
    if (this.replica.appliedIndex < index || (feed.ring.place?.index ?? 0) >= index) return
    feed.advance(feed.state, placeOf(this.replica), [batch])
    feed.pump()
  }

  update(replica: ReplicaState): void {
    const isReplaced = replica.changes.some(({ command }) => command === null)
    const { state: before } = this.replica
    this.replica = this.withAllSlices(replica)
    const concerned = isReplaced ? new Set(this.byFeed.values()) : this.readers.concerned(before, this.replica.state)
    const batches = this.batchesIn(replica)
    const write = sharing(sliceText)
    let inVain = 0
    for (const viewer of new Set([...concerned, ...batches.keys()]))
      this.guarded(viewer, (feed) => {
        const seen = concerned.has(viewer) ? this.run(viewer, isReplaced ? null : before) : feed.state
        if (isReplaced) feed.restart(seen)
        if (isReplaced || feed.advance(seen, placeOf(replica), batches.get(viewer) ?? [], write)) feed.pump()
        else inVain++
      })
    if (inVain >= manyViews && !this.hasWarned) this.warn(inVain)
  }

  /** A view gets the state that `getState` gives: with the slices of a version that is not active yet. */
  private withAllSlices(replica: ReplicaState): ReplicaState {
    const state = this.complete(replica)
    return state === replica.state ? replica : { ...replica, state }
  }

  /** The new batches, by the viewers whose user has dispatched them. */
  private batchesIn({ changes }: ReplicaState): ReadonlyMap<Viewer, ReadonlyArray<BatchName>> {
    const batches = new Map<Viewer, BatchName[]>()
    changes.forEach(({ index, command, session, serial }, i) => {
      if (command === null || changes[i - 1]?.index === index) return
      const batch = { session: session!, serial: serial! }
      for (const viewer of this.byId.get(command.user ?? null) ?? [])
        if (batches.get(viewer)?.push(batch) === undefined) batches.set(viewer, [batch])
    })
    return batches
  }

  /** The last run of the view is right for the state `before`, if there is one. */
  private run(viewer: Viewer, before: State | null): State {
    const { version } = this.replica
    const earlier = before && { state: before, picks: viewer.picks }
    const { seen, reads, picks } = runView((state) => this.options.view!(state, viewer.user, { version }), this.replica.state, earlier)
    this.setReads(viewer, reads)
    viewer.picks = picks
    if (!this.hasWarnedOfSlice) this.checkSlices(seen)
    return seen
  }

  /** Null if the view has failed, or its result cannot be written. Then its pages are sent away. */
  private guarded<T>(viewer: Viewer, work: (feed: Feed) => T): T | null {
    try {
      return work(viewer.feed)
    } catch (error) {
      this.close(viewer)
      for (const page of viewer.feed.pages) page.abandon()
      this.report('`view` has failed, and the pages of that user are disconnected', error)
      return null
    }
  }

  /** A page ignores a slice that it does not know. So a misspelt one would only leave it empty. */
  private checkSlices(seen: State): void {
    const { initial } = this.store.reducing
    const unknown = Object.keys(seen).find((name) => !Object.hasOwn(initial, name) && !Object.hasOwn(this.replica.state, name))
    if (unknown === undefined) return
    this.hasWarnedOfSlice = true
    this.report(`\`view\` returns ${unknown}, and the store has no such slice. It has`, Object.keys(initial).join(', '))
  }

  private setReads(viewer: Viewer, reads: ReadonlyArray<Read>): void {
    for (const read of viewer.reads) this.readers.delete(read, viewer)
    for (const read of reads) this.readers.add(read, viewer)
    viewer.reads = reads
  }

  /** The ring serves only slow pages here. Each user has one, so it is no larger than the buffer of a page. */
  private open(user: User | null): Viewer {
    const { scheduler, maxBufferedBytes } = this.options
    const maxRingBytes = Math.min(this.options.maxRingBytes, maxBufferedBytes)
    const feed = new Feed({ state: {}, place: placeOf(this.replica), replica: () => this.replica, maxRingBytes, hasPast: false, scheduler })
    const viewer = { user, feed, reads: [], picks: new Map() }
    const id = user?.id ?? null
    this.byId.set(id, (this.byId.get(id) ?? new Set<Viewer>()).add(viewer))
    this.byFeed.set(feed, viewer)
    return viewer
  }

  private close(viewer: Viewer): void {
    const id = viewer.user?.id ?? null
    this.setReads(viewer, [])
    this.byFeed.delete(viewer.feed)
    this.byId.get(id)?.delete(viewer)
    if (this.byId.get(id)?.size === 0) this.byId.delete(id)
  }

  private warn(count: number): void {
    this.hasWarned = true
    this.options.onTrouble(
      `A change ran the views of ${count} users who did not see it. A view that filters a collection runs at each change of it: use \`where\`.`,
    )
  }
}

/** No entry has term 0, so no ring goes on from here: a page that has a view gets it anew at each connection. */
const placeOf = ({ appliedIndex }: ReplicaState): LogPosition => ({ index: appliedIndex, term: 0 })

/**
 * Two tokens of one user may give different rights. Their ends do not count. An instance of a class may hide its
 * rights.
 */
const hasSameRights = (a: User | null, b: User | null): boolean =>
  a === b || (isOrdinary(a!) && isOrdinary(b!) && isDeepStrictEqual({ ...a, expiresAt: 0 }, { ...b, expiresAt: 0 }))

/** A slice that many users see as it is, is compared and written once. */
const sharing = (write: typeof sliceText): typeof sliceText => {
  const written = new Map<unknown, { readonly before: unknown; readonly text: SliceText }>()
  return (name, before, after) => {
    const known = written.get(after)
    if (known !== undefined && known.before === before && known.text.name === name) return known.text
    const text = write(name, before, after)
    written.set(after, { before, text })
    return text
  }
}
