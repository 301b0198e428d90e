import * as t from 'io-ts'
import { LogIndex, Term } from '../ids.js'

/** The most terms that a snapshot remembers. */
export const maxTermStarts = 64

/**
 * Where the last terms of a compacted log began, oldest first. Each term lasts until the next term begins. The oldest
 * term may have begun before its index here. Kafka keeps such a list in its file of leader epochs.
 */
export const TermStarts = t.refinement(t.readonlyArray(t.tuple([LogIndex, Term])), ({ length }) => length <= maxTermStarts, 'TermStarts')
export type TermStarts = t.TypeOf<typeof TermStarts>

/** The optional field of a log's base. */
export const WithStarts = t.partial({ starts: TermStarts })
