import type { Patch } from 'immer'
import type { Edit, TableEdit } from '../changes/edits.js'
import { footprintOfValue } from '../changes/footprint.js'
import { lineAt } from '../../../values/rows/deferred.js'
import { isRecord, partAt, type State } from '../../../values/state.js'
import { internals, isTable } from '../../../values/tableInternals.js'

/** An edit, and the name of its slice. */
export interface SliceEdit {
  readonly name: string
  readonly edit: Edit
}

const bytesPerItem = 8

/** An engine keeps a large record as a hash table. */
const bytesPerField = 64

/**
 * The footprint of the state after these edits, beyond their patches and what it shares with the state before. It has
 * its own copy of each list, record and large row in which something has changed.
 */
export const countCopiedBytes = (state: State, edits: ReadonlyArray<SliceEdit>): number => {
  const parents = new Set<unknown>()
  let bytes = 0
  for (const { name, edit } of edits) {
    const { delta, tables } = edit
    for (const table of tables) bytes += bytesOfLargeRows(state, name, table)
    if (delta === null) continue
    for (const { path } of delta.patches) addParents(parents, state[name], path)
    for (const { path } of delta.splices ?? []) addParents(parents, state[name], path)
  }
  for (const parent of parents) {
    if (Array.isArray(parent)) bytes += bytesPerItem * parent.length
    else if (isRecord(parent)) bytes += bytesPerField * Object.keys(parent).length
  }
  return bytes
}

const addParents = (parents: Set<unknown>, slice: unknown, path: Patch['path']): void => {
  let parent = slice
  for (const key of path) {
    if (typeof parent !== 'object' || parent === null) return // A later edit has removed it.
    parents.add(parent)
    parent = Reflect.get(parent, key)
  }
}

const bytesOfLargeRows = (state: State, name: string, { field, rows }: TableEdit): number => {
  let bytes = 0
  for (const { head, next } of rows) {
    if (next === null || typeof next === 'string') continue
    const table = partAt(state, field === null ? [name] : [name, field])
    if (isTable(table)) bytes += footprintOfValue(lineAt(table[internals].contents.rows, head))
  }
  return bytes
}
