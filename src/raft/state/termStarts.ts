import * as t from 'io-ts'
import { LogIndex, Term } from '../ids.js'

/** A snapshot remembers so many terms. */
export const maxTermStarts = 64

/**
 * Where the last terms of a compacted log began, oldest first. Each term lasts until the next one begins. The first one
 * may have begun earlier. Kafka keeps the same in its file of leader epochs.
 */
export const TermStarts = t.refinement(t.readonlyArray(t.tuple([LogIndex, Term])), ({ length }) => length <= maxTermStarts, 'TermStarts')
export type TermStarts = t.TypeOf<typeof TermStarts>

/** The optional field of a log's base. */
export const WithStarts = t.partial({ starts: TermStarts })
