import type { Observable } from 'rxjs'
import type { TimeSliced } from '../../../../src/timeSlices.js'
import type { Ask, BatchName, Hello, LogPosition, QueryLimits, Ready } from '../../../../src/products/store/page/messages.js'
import type { CaughtUp, CloseReason } from '../../../../src/products/store/page/server.js'
import type { ReplicaState } from '../../../../src/products/store/log/replica.js'
import type { User } from './user.js'

/* A feed produces the snapshots and patches that keep one page up to date. */

/** The feeds of a server: those of the whole state, or those of views and queries. */
export interface Feeds {
  /** Undefined if pages cannot ask for queries. */
  readonly limits: QueryLimits | undefined
  /** Moves the clock of the queries while it is subscribed to. */
  readonly run$?: Observable<never>
  join(page: PageConnection, user: User | null, log: CaughtUp['log']): Feed
  /** Takes the next replica, and wakes the pages that it concerns. */
  update(replica: ReplicaState): void
  /** Is called when no page waits in the line. The feeds then drop the texts that those pages have shared. */
  onIdle?(): void
}

/** The connection to a page, as its feed sees it. */
export interface PageConnection {
  readonly hello: Hello
  /** The session that the page has proved to be its own. */
  readonly session: number | null
  /** Tells the connection that the feed may have something new to send. */
  pump(): void
  close(why: CloseReason): void
}

/** The messages for one page. The connection pulls the next one in its turn, if it has room, so no queue is needed. */
export interface Feed {
  /** True if changes lead on from the state with which the page came. */
  readonly isResumed: boolean
  /** Counts the news for the page. The page is behind while `position` is lower. */
  readonly end: number
  /** The news that the messages so far cover. */
  readonly position: number
  /** Makes the next message of a page that is behind, or null if the news changes nothing for that page. */
  next(): TimeSliced<FeedText | null>
  /** Is called when the socket has taken all of that message. */
  onSent?(): void
  /** Makes sure that the page learns that its state includes this batch, which was applied at `index`. */
  confirm(batch: BatchName, index: number): void
  /** Takes the user after a reauthentication. Returns true if a message in progress may be for other permissions. */
  updateUser(user: User | null): boolean
  ask(message: Ask | Ready): void
  leave(): void
}

export type FeedText = SnapshotText | { readonly _tag: 'Changes'; readonly message: string }

export interface SnapshotText {
  readonly _tag: 'Snapshot'
  readonly replica: ReplicaState
  readonly place: LogPosition | null
  readonly parts: ReadonlyArray<string>
  /** The names of the parts of the state that the page has already. */
  readonly kept?: ReadonlyArray<string>
}

/** The patches of one slice, as JSON without brackets. */
export interface SliceText {
  readonly name: string
  readonly text: string
}

export const sliceText = (name: string, json: string): SliceText => ({ name, text: json.slice(1, -1) })

/** One step of a state. */
export interface ChangeText {
  /** The text up to the first patch. */
  readonly head: string
  readonly slices: ReadonlyArray<SliceText>
}

/** All batches share one change. So a page gets its batch and the effect in the same message. */
export const changeText = (place: LogPosition, batches: ReadonlyArray<BatchName>, slices: ReadonlyArray<SliceText>): ChangeText => {
  const heads = (batches.length > 0 ? batches : [noBatch]).map((batch) => `${JSON.stringify({ place, batch }).slice(0, -1)},"patches":[`)
  return { head: heads.join(']},'), slices }
}

/** No session has this id. */
const noBatch: BatchName = { session: 0, serial: 0 }

/** The message with these changes. */
export const messageOf = (changes: ReadonlyArray<ChangeText>): string =>
  `{"_tag":"Changes","changes":[${changes.map(({ head, slices }) => `${head}${slices.map(({ text }) => text).join()}]}`).join()}]}`
