import { atOnce } from '../../service/timeSlices.js'
import { stateIsFull } from '../format/size.js'
import { buildIndexes, bytesOfContents, type Contents, countIndexBytes, withIndexes } from '../rows/contents.js'
import { supports } from '../format/formats.js'
import { measureOf } from '../values/measure.js'
import { DraftedTable } from './draft.js'
import { type AnyTable, internals, isTable, type TableRun } from '../values/tableInternals.js'
import { partAt, type State, tablesOfSlice, withPartAt } from '../values/state.js'
import { refuseRecordAccess } from './recordGuard.js'
import { Runs } from './reruns.js'
import { checkRows } from './oversized.js'

/**
 * A slice with tables after a reducer, as immer's `produce` makes any other. Immer drafts no instance of a class, so it
 * hands each `DraftedTable` through. Only a migration may add a table or remove one.
 */
export const produceWithTables = (slice: unknown, run: TableRun): unknown => {
  const runs = new Runs()
  return supports(run, 'plainDrafts') ? runs.settle(() => produceOnce(slice, run, runs), run.withCloneInput) : produceOnce(slice, run, runs)
}

const produceOnce = (slice: unknown, run: TableRun, runs: Runs): unknown => {
  const { immer, name, recipe } = run
  run.usedRows.clear()
  const tables = tablesOfSlice(name, slice).map(({ path, table }) => {
    // The reducer may delete all the rest of its slice.
    const room = (): number => Math.max(0, run.room) + measureOf(slice).bytes - table[internals].bytes
    const drafted = new DraftedTable(table[internals].contents, path.join('.'), run, runs, room)
    return { path, table, drafted, draft: supports(run, 'plainDrafts') ? refuseRecordAccess(drafted, path.join('.')) : drafted }
  })
  const base = tables.reduce((state: State, { path, draft }) => withPartAt(state, path, draft), { [name]: slice })[name]
  const finished = new Map<unknown, Contents>()
  const reduce = (draft: unknown): unknown => {
    let returned: unknown
    try {
      returned = recipe(draft)
      // A row may have parts of the slice's draft, which ends with this function.
      for (const one of tables) finished.set(one.draft, DraftedTable.finish(one.drafted))
      runs.given?.collectChanges()
    } finally {
      runs.given?.unlink()
      for (const { drafted } of tables) DraftedTable.checkSearches(drafted)
    }
    for (const { drafted } of tables) DraftedTable.release(drafted)
    return returned
  }
  const produced = isTable(slice) ? orElse(reduce(base), base) : immer.produce(base, reduce)
  if (produced !== base) runs.given?.noteSourcesIn(produced)
  if (produced === base && tables.every(({ table, draft }) => finished.get(draft)!.rows === table[internals].contents.rows)) return slice
  return tables.reduce(
    (state: State, { path, table, draft, drafted }) => {
      const part = partAt(state, path)
      const contents = isTable(part) ? part[internals].contents : finished.get(part)
      if (contents === undefined) throw new Error(`${path.join('.')} must stay a table. Does the reducer return a value by mistake?`)
      if (isTable(part)) atOnce(checkRows(table[internals].contents, contents.rows))
      const heads = part === draft ? DraftedTable.usedHeads(drafted) : null
      if (heads !== null) run.usedRows.set(path[1], heads)
      return withPartAt(state, path, sameOr(table, contents, run))
    },
    { [name]: produced },
  )[name]
}

const orElse = (returned: unknown, draft: unknown): unknown => (returned === undefined ? draft : returned)

/** The table in the place of `table`. It has the same indexes, also if the reducer has put another table there. */
const sameOr = (table: AnyTable, contents: Contents, { maxGrowth }: TableRun): AnyTable => {
  const before = table[internals].contents
  if (contents.rows === before.rows) return table
  const next = withIndexes(atOnce(countIndexBytes(contents, before.counted.indexes)), before.indexes)
  if (bytesOfContents(next) - bytesOfContents(before) > maxGrowth) throw new Error(stateIsFull)
  return table[internals].withContents(next === contents ? next : atOnce(buildIndexes(next)))
}
