import type { SchedulerLike } from 'rxjs'
import { diff } from '../../../src/store/values/diff.js'
import type { BatchName, LogPosition } from '../../../src/store/page/messages.js'
import type { State } from '../../../src/store/reduce/reducing.js'
import type { ReplicaState } from '../../../src/store/log/replica.js'
import { stateTextOf } from '../../../src/store/values/text.js'
import { Ring } from './ring.js'
import { StateTexts } from './stateTexts.js'

/** The patches of one slice, as JSON without brackets. */
export interface SliceText {
  readonly name: string
  readonly text: string
  readonly count: number
  /** True if the key of a row in a path is `__proto__`. */
  readonly hasProtoKey: boolean
}

/** A change as the ring keeps it. Each page takes the slices that it has named. */
export interface ChangeText {
  /** The text up to the first patch. */
  readonly head: string
  readonly slices: ReadonlyArray<SliceText>
}

/** A page, as its feed sees it. */
export interface Follower {
  /** In the ring. */
  readonly position: number
  /** There may be something new to send. */
  pump(): void
  /** The feed cannot go on. */
  abandon(): void
}

/** The feeds of a server. */
export interface Feeds<User> {
  /** Adds a page to the feed of its user. Null if that has failed. */
  join(page: Follower, user: User): Feed | null
  leave(page: Follower, feed: Feed): void
  /** Makes sure that the feed says that it has this batch, which the replica has from `index` on. */
  confirm(feed: Feed, batch: BatchName, index: number): void
  /** Takes the next replica, and wakes the pages that it concerns. */
  update(replica: ReplicaState): void
}

export interface FeedOptions {
  readonly state: State
  readonly place: LogPosition | null
  readonly replica: () => ReplicaState
  readonly maxRingBytes: number
  /** True if a page may be sent changes from before it came. A view may have shrunk since. */
  readonly hasPast: boolean
  readonly scheduler: SchedulerLike
}

/** A state that some pages follow, and its last changes. Each is written once for all of them. */
export class Feed {
  readonly pages = new Set<Follower>()
  readonly ring: Ring<ChangeText>
  readonly texts: StateTexts
  readonly hasPast: boolean
  state: State

  constructor({ state, place, replica, maxRingBytes, hasPast, scheduler }: FeedOptions) {
    this.state = state
    this.hasPast = hasPast
    this.ring = new Ring(maxRingBytes, place)
    this.texts = new StateTexts({ replica: () => ({ ...replica(), state: this.state }), ring: this.ring, scheduler })
  }

  /** Goes on to a state that has these batches. Returns false if there was nothing to say. */
  advance(state: State, place: LogPosition, batches: ReadonlyArray<BatchName>, write = sliceText): boolean {
    const names = new Set([...Object.keys(this.state), ...Object.keys(state)])
    const slices = [...names].map((name) => write(name, this.state[name], state[name])).filter(({ count }) => count > 0)
    this.state = state
    if (slices.length === 0 && batches.length === 0) return false
    // All batches share one item of the ring. So a page gets its batch and the effect in the same message.
    const heads = (batches.length > 0 ? batches : [noBatch]).map((batch) => `${JSON.stringify({ place, batch }).slice(0, -1)},"patches":[`)
    const head = heads.join(']},')
    const bytes = slices.reduce((sum, { text }) => sum + Buffer.byteLength(text), head.length)
    this.ring.add(place, { head, slices }, bytes)
    return true
  }

  /** The state became another one, and no change leads to it. */
  restart(state: State): void {
    this.state = state
    this.ring.restart()
  }

  pump(): void {
    for (const page of this.pages) page.pump()
    if (!this.hasPast && [...this.pages].every(({ position }) => position === this.ring.end)) this.ring.forget()
  }
}

/** No session has this id. */
const noBatch: BatchName = { session: 0, serial: 0 }

export const sliceText = (name: string, before: unknown, after: unknown): SliceText => {
  const patches = diff(before, after, [name])
  return {
    name,
    text: stateTextOf(patches).slice(1, -1),
    count: patches.length,
    hasProtoKey: patches.some(({ path }) => path.includes('__proto__')),
  }
}

/** The JSON of a change, with the patches of the slices that have these names. Null: of all slices. */
export const changeText = ({ head, slices }: ChangeText, names: ReadonlySet<string> | null): string =>
  `${head}${slices.flatMap(({ name, text }) => (names?.has(name) === false ? [] : [text])).join()}]}`
