import type { Base, Writes } from './base.js'
import { changesOf, countOf, type Edit, pastSizeOfAll } from './edit.js'
import { nextRevision, type Revision, revision } from './ids.js'
import { everything, type KeyRange } from '../service/key.js'
import type { KeyChange } from './keyValue.js'
import type { Pages } from '../../timeSlices.js'

type Edits = ReadonlyArray<Edit>

const none: Edits = []
const chunkRevisions = 1024

/**
 * The changes of each revision from `first` on, as a persistent value. Guarantees:
 *
 *  1. it holds every revision from `first` to the one before `next`: those that `base` has there, and the others in
 *     chunks that begin at multiples of 1024;
 *  2. an older value never changes. A chunk grows in place only if this value ends there; if another value has already
 *     grown it, it is copied;
 *  3. appending costs the same at any length. Dropped changes can be collected as soon as no older value is held.
 */
export interface History {
  readonly first: Revision
  readonly next: Revision
  readonly chunks: ReadonlyArray<Edits[]>
  /** Null: all of it is in the chunks. */
  readonly base: Base | null
  /** An estimate of the memory that only these changes keep alive. */
  readonly bytes: number
}

/**
 * The history of an empty store, before revision `next`. Its first chunk begins with revisions that it does not hold.
 */
export const emptyHistory = (next: Revision): History => ({
  first: next,
  next,
  chunks: next % chunkRevisions === 0 ? [] : [new Array<Edits>(next % chunkRevisions).fill(none)],
  base: null,
  bytes: 0,
})

/** The history with one more revision. */
export const append = ({ first, next, chunks, base, bytes }: History, changes: Edits): History => ({
  first,
  next: nextRevision(next),
  chunks: withTail(chunks, next % chunkRevisions, changes),
  base,
  bytes: bytes + pastSizeOfAll(changes),
})

const withTail = (chunks: ReadonlyArray<Edits[]>, length: number, changes: Edits): ReadonlyArray<Edits[]> => {
  const tail = chunks[chunks.length - 1]
  if (length === 0 || tail === undefined) return [...chunks, [changes]]
  if (tail.length !== length) return [...chunks.slice(0, -1), [...tail.slice(0, length), changes]]
  tail.push(changes)
  return chunks
}

const chunkOf = (r: number): number => Math.floor(r / chunkRevisions)

/** The first revision that is in the chunks. */
const firstInChunks = ({ first, base }: Pick<History, 'first' | 'base'>): Revision =>
  base === null || base.revision < first ? first : nextRevision(base.revision)

/** The edits of revision `r`, in order; empty if the chunks do not hold it. */
export const editsAt = (history: History, r: Revision): Edits => {
  const inChunks = firstInChunks(history)
  return r < inChunks || r >= history.next ? none : (history.chunks[chunkOf(r) - chunkOf(inChunks)]?.[r % chunkRevisions] ?? none)
}

const baseWith = ({ first, base }: History, r: Revision): Base | null => (base !== null && r >= first && r <= base.revision ? base : null)

/** The changes of revision `r` within a range, in order; none if the history does not hold it. */
export const changesAt = (history: History, r: Revision, range: KeyRange = everything): Pages<KeyChange> =>
  baseWith(history, r)?.changesAt(r, range) ?? changesOf(editsAt(history, r), range)

/** All of them, for a reader that needs no former versions. */
export const writesAt = (history: History, r: Revision): Writes => {
  const edits = editsAt(history, r)
  return baseWith(history, r)?.writesAt(r) ?? { count: countOf(edits), pages: changesOf(edits) }
}

/** The history from revision `to` on. */
export const dropBelow = (history: History, to: Revision): History => {
  const first = revision(Math.min(Math.max(to, history.first), history.next))
  const inChunks = firstInChunks(history)
  let dropped = first > history.first ? bytesInBase(history, revision(Math.min(first, inChunks))) : 0
  for (let r = inChunks; r < first; r = nextRevision(r)) dropped += pastSizeOfAll(editsAt(history, r))
  return { ...history, first, chunks: chunksFrom(history, firstInChunks({ ...history, first })), bytes: history.bytes - dropped }
}

/** The same history, of which `base` has everything up to its revision. */
export const heldIn = (history: History, base: Base): History => ({
  ...history,
  chunks: chunksFrom(history, firstInChunks({ ...history, base })),
  base,
})

/** The chunks without what is older than `to`. */
const chunksFrom = (history: History, to: Revision): ReadonlyArray<Edits[]> => {
  const inChunks = firstInChunks(history)
  if (to === inChunks) return history.chunks
  const [head, ...rest] = history.chunks.slice(chunkOf(to) - chunkOf(inChunks))
  return head === undefined ? [] : [head.map((changes, at) => (at < to % chunkRevisions ? none : changes)), ...rest]
}

/** The bytes of the revisions from the first one to the one before `to`. The base has all of them. */
const bytesInBase = ({ first, base }: History, to: Revision): number =>
  base === null || to <= first ? 0 : base.pastBytesBefore(to) - base.pastBytesBefore(first)

/** The first revision from which on the history takes at most `bytes`. */
export const firstThatFits = (history: History, bytes: number): Revision => {
  const excess = history.bytes - bytes
  const inChunks = firstInChunks(history)
  let [first, high] = [history.first, inChunks]
  while (first < high) {
    const middle = revision(Math.floor((first + high) / 2))
    if (bytesInBase(history, middle) < excess) first = nextRevision(middle)
    else high = middle
  }
  if (first < inChunks) return first
  for (let rest = excess - bytesInBase(history, inChunks); rest > 0; first = nextRevision(first))
    rest -= pastSizeOfAll(editsAt(history, first))
  return first
}
