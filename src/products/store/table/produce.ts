import { atOnce } from '../../../timeSlices.js'
import { stateIsFull } from '../../../values/size.js'
import { buildIndexes, bytesOfContents, type Contents, countIndexBytes, counts, withIndexes } from '../../../values/rows/contents.js'
import { supports } from '../../../values/formats.js'
import { measureOf } from '../../../values/measure.js'
import { DraftedTable } from './draft.js'
import { type AnyTable, type ChangedTable, internals, isTable, type ProducedSlice, type TableRun } from '../../../values/tableInternals.js'
import { copyOf, placeTables, type State } from '../../../values/state.js'
import { type DraftedSlice, LazyDraft } from './lazyDraft.js'
import { Runs } from './reruns.js'
import { checkRows, rowCheckOf } from './oversized.js'

/**
 * A slice with tables after a reducer, as immer's `produce` makes any other. Immer drafts no instance of a class, so it
 * hands the draft of each table through. Only a migration may add a table or remove one.
 */
export const produceWithTables = (slice: unknown, run: TableRun): ProducedSlice => {
  const runs = new Runs()
  return supports(run, 'plainDrafts') ? runs.repeat(() => produceOnce(slice, run, runs), run.withCloneInput) : produceOnce(slice, run, runs)
}

const produceOnce = (slice: unknown, run: TableRun, runs: Runs): ProducedSlice => {
  const { base, tables } = draftTables(slice, run, runs)
  const reduce = (draft: unknown): unknown => {
    let returned: unknown
    try {
      returned = run.recipe(draft)
      // A row may have parts of the slice's draft, which ends with this function.
      visitOpened(tables, (table) => DraftedTable.finish(table))
      runs.given?.collectChanges()
    } finally {
      runs.given?.unlink()
      visitOpened(tables, (table) => DraftedTable.checkSearches(table))
    }
    visitOpened(tables, (table) => DraftedTable.release(table))
    return returned
  }
  const produced = isTable(slice) ? orElse(reduce(base), base) : run.immer.produce(base, reduce)
  if (produced !== base) runs.given?.noteSourcesIn(produced)
  const changed: ChangedTable[] = []
  for (const lazy of tables) {
    const part = produced === base ? lazy.draft : lazy.partIn(produced)
    const isInPlace = part === lazy.draft
    if (isInPlace && lazy.opened === undefined) continue
    const table = sameOr(lazy.table, isInPlace ? lazy.contents : contentsOfReplacement(lazy, part, tables, run), run)
    if (table === lazy.table) continue
    changed.push({ path: lazy.path, before: lazy.table, table, formerLines: isInPlace ? DraftedTable.formerLines(lazy.open()) : null })
  }
  return { fields: produced === base ? slice : placeTables(produced, tables), tables: changed }
}

/** `base` is the slice with a draft in the place of each table. */
const draftTables = (slice: unknown, run: TableRun, runs: Runs): { readonly base: unknown; readonly tables: ReadonlyArray<LazyDraft> } => {
  const drafted: DraftedSlice = {
    name: run.name,
    isGuarded: supports(run, 'plainDrafts'),
    draftTable: ({ path, table }) => {
      // The reducer may delete all the rest of its slice.
      const room = (): number => Math.max(0, run.room) + measureOf(slice).bytes - table[internals].bytes
      return new DraftedTable(table[internals].contents, path.join('.'), run, runs, room)
    },
  }
  if (isTable(slice)) {
    const only = new LazyDraft(drafted, slice)
    return { base: only.draft, tables: [only] }
  }
  const base = copyOf(slice as State)
  const tables: LazyDraft[] = []
  for (const field in base) {
    const part = base[field]
    if (!isTable(part)) continue
    const lazy = new LazyDraft(drafted, part, field)
    base[field] = lazy.draft
    tables.push(lazy)
  }
  return { base: Object.freeze(base), tables }
}

const visitOpened = (tables: ReadonlyArray<LazyDraft>, visit: (table: DraftedTable) => void): void => {
  for (const { opened } of tables) if (opened !== undefined) visit(opened)
}

/** A reducer may replace a table by another table, or by the draft of one. Throws for any other value. */
const contentsOfReplacement = ({ path, table }: LazyDraft, part: unknown, tables: ReadonlyArray<LazyDraft>, run: TableRun): Contents => {
  const contents = isTable(part) ? part[internals].contents : tables.find(({ draft }) => draft === part)?.contents
  if (contents === undefined) throw new Error(`${path.join('.')} must stay a table. Does the reducer return a value by mistake?`)
  if (isTable(part)) atOnce(checkRows(table[internals].contents, contents.rows, rowCheckOf(run)))
  return contents
}

const orElse = (returned: unknown, draft: unknown): unknown => (returned === undefined ? draft : returned)

/** The table in the place of `table`. It has the same indexes, also if the reducer has put another table there. */
const sameOr = (table: AnyTable, contents: Contents, { maxGrowth }: TableRun): AnyTable => {
  const before = table[internals].contents
  if (contents.rows === before.rows) return table
  const { indexes } = before.counted
  const next = withIndexes(counts(contents, indexes) ? contents : atOnce(countIndexBytes(contents, indexes)), before.indexes)
  if (bytesOfContents(next) - bytesOfContents(before) > maxGrowth) throw new Error(stateIsFull)
  return table[internals].withContents(next === contents ? next : atOnce(buildIndexes(next)))
}
