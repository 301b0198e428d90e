import type { Revision } from './ids.js'
import type { Key, KeyRange } from '../service/key.js'
import type { KeyChange, KeyValue, Write } from './keyValue.js'
import type { Pages } from '../../timeSlices.js'
import type { SortedMap } from '../service/sortedMap.js'

/**
 * The keys of every revision up to `revision`, kept outside of the store, such as on a disk. It answers at once.
 * Guarantees:
 *
 *  1. its answers never change, for revisions that the newest store still knows;
 *  2. it has the changes of a revision with the versions that they replaced.
 */
export interface Base {
  /** The last revision that it has. */
  readonly revision: Revision
  /** A delete of more bytes than this, by `sizeOf`, is a `Sweep`. */
  readonly sweepsFromBytes: number
  /** The keys as they were right after revision `at`. */
  keysAt(at: Revision): SortedMap<Key, KeyValue>
  /** The changes of revision `r` within a range, in order. */
  changesAt(r: Revision, range: KeyRange): Pages<KeyChange>
  /** All of them, without the versions that they replaced. That needs no search. */
  writesAt(r: Revision): Writes
  /** The sum of `pastSizeOf` of all changes before revision `r`. Only the difference of two revisions has a meaning. */
  pastBytesBefore(r: Revision): number
}

/** The `sweepsFromBytes` of the bases of a server. */
export const sweepsFromBytes = 16 << 20

/** The writes of a revision, and their number. */
export interface Writes {
  readonly count: number
  readonly pages: Pages<Write>
}
