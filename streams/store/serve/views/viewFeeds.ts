import { isDeepStrictEqual } from 'node:util'
import { completed } from '../../../../src/store/values/initialPaths.js'
import type { ReplicaState } from '../../../../src/store/log/replica.js'
import type { QueryLimits } from '../../../../src/store/page/messages.js'
import { Computations } from '../../../../src/store/query/computationCache.js'
import { isOrdinary } from '../../../../src/store/query/tracking.js'
import type { State } from '../../../../src/store/values/state.js'
import { type Turns, turnsOf } from '../../../base/rx/inTurn.js'
import type { StoreParts } from '../../internals.js'
import type { ReportError } from '../access.js'
import type { Feed, Feeds, Follower } from '../feed.js'
import type { TunedServeStore, User } from '../options.js'
import { Parts, type Viewer } from './evaluator.js'
import { Texts } from './serializer.js'
import { type FeedSource, ViewFeed } from './viewFeed.js'

/** A change that runs so many views in vain causes a warning. */
const manyViews = 100

/** A heartbeat waits for a time slice of so many rounds. Each takes about a millisecond. */
const roundsAtOnce = 16

/** The longest key of a query. A character of it takes at most three bytes of a message. */
export const maxKeyLength = 4_096
export const askBytes = 128

/**
 * The feeds of a server with a `view`. Guarantees:
 *
 *  1. a feed has only results of the view and of the queries that its user is allowed, and names only the batches of
 *     that user;
 *  2. a change wakes only the feeds that have read a part which it changed, and those that wait for its batch.
 */
export class Views implements Feeds, FeedSource {
  readonly limits: QueryLimits | undefined
  readonly computations: Computations<ViewFeed>
  readonly parts: Parts
  readonly turns: Turns
  readonly texts = new Texts()
  /** Its state is the one that `getState` gives: with the slices of a version that is not active yet. */
  replica: ReplicaState
  /** By the ids of their users. */
  private readonly viewers = new Map<string | null, Map<Viewer, Set<ViewFeed>>>()
  private readonly complete: (replica: ReplicaState) => State
  /** The viewers whose view has run at this replica, and has stayed the same. Null: that was reported. */
  private inVain: Set<Viewer> | null = new Set()
  private count = 0

  constructor(
    store: Pick<StoreParts, 'replica$' | 'reducing' | 'version'>,
    private readonly options: TunedServeStore,
    readonly report: ReportError,
  ) {
    const { queries, maxQueries, maxMessageBytes } = options
    this.limits = queries && { maxQueries, maxKeyLength: Math.min(maxKeyLength, Math.floor((maxMessageBytes - askBytes) / 3)) }
    this.complete = completed(store.reducing.initial, store.version)
    this.replica = this.withAllSlices(store.replica$.value)
    this.computations = new Computations(this.replica.state)
    this.parts = new Parts(options, report)
    this.turns = turnsOf(options.scheduler, roundsAtOnce)
  }

  join(page: Follower, user: User | null): Feed {
    return new ViewFeed(page, user, this)
  }

  update(replica: ReplicaState): void {
    const { changes } = replica
    const isReplaced = changes.some(({ command }) => command === null)
    this.replica = this.withAllSlices(replica)
    this.texts.forget()
    this.inVain?.clear()
    for (const feed of this.computations.update(this.replica.state, isReplaced)) feed.wake(isReplaced)
    changes.forEach(({ index, command, session, serial }, i) => {
      if (command === null || changes[i - 1]?.index === index) return
      for (const feeds of this.viewers.get(command.user ?? null)?.values() ?? [])
        for (const feed of feeds) feed.hear({ session: session!, serial: serial! }, index)
    })
  }

  /** All that reads the user runs anew, also for its other pages: the program may have changed the user in place. */
  enter(feed: ViewFeed, user: User | null): Viewer {
    const id = user?.id ?? null
    const known = this.viewers.get(id) ?? new Map<Viewer, Set<ViewFeed>>()
    const viewer = [...known.keys()].find((one) => hasSameRights(one.user, user)) ?? { key: String(++this.count), user, revision: 0 }
    const feeds = known.get(viewer) ?? new Set()
    if (user !== null) {
      viewer.user = user
      viewer.revision++
      for (const other of feeds) other.wake(false)
    }
    this.viewers.set(id, known.set(viewer, feeds.add(feed)))
    return viewer
  }

  exit(feed: ViewFeed, viewer: Viewer): void {
    const id = viewer.user?.id ?? null
    const known = this.viewers.get(id)
    known?.get(viewer)?.delete(feed)
    if (known?.get(viewer)?.size === 0) known.delete(viewer)
    if (known?.size === 0) this.viewers.delete(id)
  }

  ranInVain(viewer: Viewer): void {
    if (this.inVain === null || this.inVain.add(viewer).size < manyViews) return
    this.inVain = null
    this.options.onTrouble(
      `A change ran the views of ${manyViews} users who did not see it. A view that filters a collection runs at each change of it: use \`where\`.`,
    )
  }

  private withAllSlices(replica: ReplicaState): ReplicaState {
    const state = this.complete(replica)
    return state === replica.state ? replica : { ...replica, state }
  }
}

/**
 * Two tokens of one user may give different rights. Their ends do not count. An instance of a class may hide its
 * rights.
 */
const hasSameRights = (a: User | null, b: User | null): boolean =>
  a === b || (isOrdinary(a!) && isOrdinary(b!) && isDeepStrictEqual({ ...a, expiresAt: 0 }, { ...b, expiresAt: 0 }))
