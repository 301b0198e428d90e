import type { Revision } from './ids.js'
import { contains, everything, type KeyRange, overlap } from '../service/key.js'
import { type KeyChange, deleteAt, pastSizeOf } from './keyValue.js'
import type { Layer } from './layer.js'
import { mapPages, type Pages } from '../../timeSlices.js'
import { pagesOf } from './tree.js'

/**
 * The deletes of all keys of a range, in a store with a base. As objects they may not fit into the heap. So they are
 * read from the former keys whenever they are needed.
 */
export interface Sweep {
  readonly _tag: 'Sweep'
  readonly revision: Revision
  readonly range: KeyRange
  /** All keys as they were right before. */
  readonly before: Layer
  readonly count: number
  /** The sum of `pastSizeOf` of its deletes. */
  readonly pastBytes: number
}

/** A part of a revision, as a store holds it in memory. */
export type Edit = KeyChange | Sweep

export const isChange = (edit: Edit): edit is KeyChange => edit._tag !== 'Sweep'

export const countOf = (edits: ReadonlyArray<Edit>): number => edits.reduce((sum, edit) => sum + (isChange(edit) ? 1 : edit.count), 0)

export const pastSizeOfAll = (edits: ReadonlyArray<Edit>): number => {
  let bytes = 0
  for (const edit of edits) bytes += isChange(edit) ? pastSizeOf(edit) : edit.pastBytes
  return bytes
}

/** The changes of these edits within a range, in order. Without a sweep they are one page. */
export const changesOf = (edits: ReadonlyArray<Edit>, range: KeyRange = everything): Pages<KeyChange> =>
  edits.every(isChange) ? [within(range, edits)] : withSweeps(edits, range)

/** Most revisions change one key, and then nothing is copied. */
const within = (range: KeyRange, changes: ReadonlyArray<KeyChange>): ReadonlyArray<KeyChange> =>
  range === everything || (changes.length === 1 && contains(range, changes[0]!.key))
    ? changes
    : changes.filter(({ key }) => contains(range, key))

function* withSweeps(edits: ReadonlyArray<Edit>, range: KeyRange): Pages<KeyChange> {
  const page: KeyChange[] = []
  for (const edit of edits) {
    if (!isChange(edit)) {
      if (page.length > 0) yield page.splice(0)
      yield* mapPages(pagesOf(edit.before, overlap(range, edit.range)), (kv) => deleteAt(edit.revision, kv))
    } else if (contains(range, edit.key)) page.push(edit)
  }
  if (page.length > 0) yield page
}
