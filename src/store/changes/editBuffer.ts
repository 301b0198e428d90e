import type { Patch } from 'immer'
import type { TimeSliced } from '../../service/timeSlices.js'
import { partAt, type PlacedTable, type State, tablesOfSlice, withField, withPartAt } from '../values/state.js'
import { emptied, jsonOfLine, replacingLine } from '../rows/contents.js'
import { lineAt } from '../rows/deferred.js'
import { pacer } from '../rows/lines.js'
import { type AnyTable, inside, isTable } from '../values/tableInternals.js'
import { applyDelta, type Delta } from '../values/delta.js'
import { trusting } from '../values/measure.js'
import { stateTextOf, valueOf } from '../values/json.js'
import { type Edit, type TableEdit, withoutTables } from './edits.js'
import { type Patches, patchesOfRows, patchesOfSlice, reachesTable, replacing, type ShownRow, shownRow } from './patches.js'

/** A row that edits have changed, and its table has not. */
interface OpenRow {
  readonly head: string
  /** Its line in the table. */
  readonly line: string | undefined
  readonly json: string | undefined
}

interface OpenTable extends PlacedTable {
  /** By their heads. */
  readonly rows: Map<string, OpenRow>
}

/** The rows after a `TableEdit`. */
interface EditedRows {
  readonly open: OpenTable
  readonly rows: ReadonlyArray<OpenRow>
  readonly shown: ReadonlyArray<ShownRow>
  readonly isCleared: boolean
}

const maxCharacters = 1 << 16

/**
 * A state while the edits of one entry are applied to it. No reader sees the states in between. So each table is
 * written once, and so is a row that many commands change.
 */
export class Editing {
  /** By their paths. */
  private readonly tables = new Map<string, OpenTable>()

  private characters = 0

  constructor(private state: State) {}

  /** True if so much waits that it should be written. */
  get isFull(): boolean {
    return this.characters >= maxCharacters
  }

  /** Applies an edit of the slice `name`. Throws if it does not fit, and has then changed nothing. */
  *applying({ delta, tables }: Edit, name: string): TimeSliced<Patches> {
    const places = delta === null ? [] : tablesOfSlice(name, this.state[name])
    const [state, ofDelta] = delta === null ? [this.state, []] : yield* applyingDelta(this.state, name, places, delta)
    const edited: EditedRows[] = []
    for (const edit of tables) edited.push(yield* editingRows(this.openTable(state, name, edit), edit))
    this.state = state
    const ofTables: Patches[] = []
    for (const { open, rows, shown, isCleared } of edited) {
      this.tables.set(keyOf(open.path), open)
      for (const row of rows) {
        open.rows.set(row.head, row)
        this.characters += row.head.length + (row.json?.length ?? 0)
      }
      ofTables.push(isCleared ? replacing(open.path, partAt(yield* this.writing(), open.path)) : patchesOfRows(open.path, shown))
    }
    return reachesTable(ofDelta, places) ? replacing([name], (yield* this.writing())[name]) : patchesOfSlice(name, ofDelta, ofTables)
  }

  /** The state after all edits so far. */
  *writing(): TimeSliced<State> {
    const tables = [...this.tables.values()]
    const isPauseDue = pacer()
    this.tables.clear()
    this.characters = 0
    for (const { path, table, rows } of tables) {
      let { contents } = table[inside]
      for (const { head, line, json } of rows.values()) {
        contents = replacingLine(contents, head, line, json)
        if (isPauseDue(json?.length ?? 0)) yield
      }
      this.state = withPartAt(this.state, path, table[inside].withContents(contents))
    }
    return this.state
  }

  private openTable(state: State, name: string, { field, isCleared }: TableEdit): OpenTable {
    const path: PlacedTable['path'] = field === null ? [name] : [name, field]
    const known = isCleared ? undefined : this.tables.get(keyOf(path))
    if (known !== undefined) return known
    const table = partAt(state, path)
    if (!isTable(table)) throw new Error(`${path.join('.')} is not a table.`)
    return { path, table: isCleared ? table[inside].withContents(emptied(table[inside].contents)) : table, rows: new Map() }
  }
}

/** The name of a slice has no slash. */
const keyOf = (path: PlacedTable['path']): string => path.join('/')

function* applyingDelta(
  before: State,
  name: string,
  places: ReadonlyArray<PlacedTable>,
  delta: Delta,
): TimeSliced<readonly [State, ReadonlyArray<Patch>]> {
  // Else this server would measure them all at once when it leads, and its first command would wait for that.
  for (const { value } of delta.patches) yield* trusting(value)
  const [slice, patches] = applyDelta(withoutTables(before, places)[name], delta)
  return [places.reduce((next, { path, table }) => withPartAt(next, path, table), withField(before, name, slice)), patches]
}

function* editingRows(open: OpenTable, edit: TableEdit): TimeSliced<EditedRows> {
  const rows: OpenRow[] = []
  const shown: ShownRow[] = []
  const isPauseDue = pacer()
  for (const [head, next] of edit.rows) {
    const { line, json: former } = open.rows.get(head) ?? rowIn(open.table, head)
    const [row, patches] = next === null || typeof next === 'string' ? [] : applyDelta(valueOf(former!), next)
    const json = patches === undefined ? ((next as string | null) ?? undefined) : stateTextOf(row)
    rows.push({ head, line, json })
    if (!edit.isCleared) shown.push(patches === undefined ? shownRow(head, former, json) : { head, patches })
    if (isPauseDue(json?.length ?? 0)) yield
  }
  return { open, rows, shown, isCleared: edit.isCleared }
}

const rowIn = (table: AnyTable, head: string): OpenRow => {
  const line = lineAt(table[inside].contents.rows, head)
  return { head, line, json: line && jsonOfLine(line) }
}
