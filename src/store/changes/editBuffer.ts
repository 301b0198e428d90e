import type { Patch } from 'immer'
import type { TimeSliced } from '../../service/timeSlices.js'
import { partAt, type PlacedTable, placeTables, type State, tablesOfSlice, withField, withPartAt } from '../values/state.js'
import { jsonOfLine, replaceLine, withoutRows } from '../rows/contents.js'
import { lineAt } from '../rows/deferred.js'
import { createPacer } from '../rows/lines.js'
import { type AnyTable, internals, isTable } from '../values/tableInternals.js'
import { applyDelta, type Delta } from '../values/delta.js'
import { measureIfNewSliced } from '../values/measure.js'
import { fromJson, stateToJson } from '../values/json.js'
import { type Edit, type TableEdit, withoutTables } from './edits.js'
import { type LazyPatches, makeRowDiff, patchesOfRows, patchesOfSlice, replacePatch, type RowDiff, touchesTable } from './patches.js'

/** A changed row that is not written to its table yet. `head` is its encoded key; without `json` it is deleted. */
interface BufferedRow {
  readonly head: string
  /** Its line in the table. */
  readonly line: string | undefined
  readonly json: string | undefined
}

interface BufferedTable extends PlacedTable {
  /** By their heads. */
  readonly rows: Map<string, BufferedRow>
}

/** The rows after a `TableEdit`. */
interface EditedRows {
  readonly open: BufferedTable
  readonly rows: ReadonlyArray<BufferedRow>
  readonly diffs: ReadonlyArray<RowDiff>
  readonly isCleared: boolean
}

const maxCharacters = 1 << 16

/**
 * A write buffer for the edits of one entry. No reader sees the states in between, so each table and each row is
 * written once, however many commands change it.
 */
export class EditBuffer {
  /** By their paths. */
  readonly #tables = new Map<string, BufferedTable>()

  #characters = 0

  constructor(private state: State) {}

  /** True if the caller should flush, to bound the memory of the buffer. */
  get isFull(): boolean {
    return this.#characters >= maxCharacters
  }

  /** Applies an edit of the slice `name`. Throws if it does not fit, and has then changed nothing. */
  *apply({ delta, tables }: Edit, name: string): TimeSliced<LazyPatches> {
    const places = delta === null ? [] : tablesOfSlice(name, this.state[name])
    const [state, deltaPatches] = delta === null ? [this.state, []] : yield* applySliceDelta(this.state, name, places, delta)
    const edited: EditedRows[] = []
    for (const edit of tables) edited.push(yield* editRows(this.#openTable(state, name, edit), edit))
    this.state = state
    const tablePatches: LazyPatches[] = []
    for (const { open, rows, diffs, isCleared } of edited) {
      this.#tables.set(keyOf(open.path), open)
      for (const row of rows) {
        open.rows.set(row.head, row)
        this.#characters += row.head.length + (row.json?.length ?? 0)
      }
      tablePatches.push(isCleared ? replacePatch(open.path, partAt(yield* this.flush(), open.path)) : patchesOfRows(open.path, diffs))
    }
    return touchesTable(deltaPatches, places)
      ? replacePatch([name], (yield* this.flush())[name])
      : patchesOfSlice(name, deltaPatches, tablePatches)
  }

  /** Writes the buffered rows to their tables, and returns the state after all edits so far. */
  *flush(): TimeSliced<State> {
    const tables = [...this.#tables.values()]
    const isPauseDue = createPacer()
    this.#tables.clear()
    this.#characters = 0
    for (const { path, table, rows } of tables) {
      let { contents } = table[internals]
      for (const { head, line, json } of rows.values()) {
        contents = replaceLine(contents, head, line, json)
        if (isPauseDue(json?.length ?? 0)) yield
      }
      this.state = withPartAt(this.state, path, table[internals].withContents(contents))
    }
    return this.state
  }

  #openTable(state: State, name: string, { field, isCleared }: TableEdit): BufferedTable {
    const path: PlacedTable['path'] = field === null ? [name] : [name, field]
    const known = isCleared ? undefined : this.#tables.get(keyOf(path))
    if (known !== undefined) return known
    const table = partAt(state, path)
    if (!isTable(table)) throw new Error(`${path.join('.')} is not a table.`)
    return { path, table: isCleared ? table[internals].withContents(withoutRows(table[internals].contents)) : table, rows: new Map() }
  }
}

/** The name of a slice has no slash. */
const keyOf = (path: PlacedTable['path']): string => path.join('/')

function* applySliceDelta(
  before: State,
  name: string,
  places: ReadonlyArray<PlacedTable>,
  delta: Delta,
): TimeSliced<readonly [State, ReadonlyArray<Patch>]> {
  // Measure new values now. Otherwise the first command after this server's election would wait for all of them.
  for (const { value } of delta.patches) yield* measureIfNewSliced(value)
  const [slice, patches] = applyDelta(withoutTables(before[name], places), delta)
  return [withField(before, name, placeTables(slice, places)), patches]
}

function* editRows(open: BufferedTable, edit: TableEdit): TimeSliced<EditedRows> {
  const rows: BufferedRow[] = []
  const diffs: RowDiff[] = []
  const isPauseDue = createPacer()
  for (const { head, next } of edit.rows) {
    const { line, json: former } = open.rows.get(head) ?? readRow(open.table, head)
    const [row, patches] = next === null || typeof next === 'string' ? [] : applyDelta(fromJson(former!), next)
    const json = patches === undefined ? ((next as string | null) ?? undefined) : stateToJson(row)
    rows.push({ head, line, json })
    if (!edit.isCleared) diffs.push(patches === undefined ? makeRowDiff(head, former, json) : { head, patches })
    if (isPauseDue(json?.length ?? 0)) yield
  }
  return { open, rows, diffs, isCleared: edit.isCleared }
}

const readRow = (table: AnyTable, head: string): BufferedRow => {
  const line = lineAt(table[internals].contents.rows, head)
  return { head, line, json: line && jsonOfLine(line) }
}
