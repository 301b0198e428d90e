import type { Patch } from 'immer'
import type { TimeSliced } from '../../../timeSlices.js'
import { partAt, type PlacedTable, placeTables, type State, tablesOfSlice, withField, withPartAt } from '../../../values/state.js'
import { jsonOfLine, replaceLine, withoutRows } from '../../../values/rows/contents.js'
import { lineAt } from '../../../values/rows/deferred.js'
import { createPacer } from '../../../values/rows/lines.js'
import { internals, isTable } from '../../../values/tableInternals.js'
import { applyDelta, type Delta } from '../../../values/delta.js'
import { measureIfNewSliced } from '../../../values/measure.js'
import { fromJson, stateToJson } from '../../../values/json.js'
import { type Edit, type RowEdit, type TableEdit, withoutTables } from './edits.js'
import { type LazyPatches, makeRowDiff, patchesOfRows, patchesOfSlice, replacePatch, type RowDiff, touchesTable } from './patches.js'

/**
 * A changed row that is not written to its table yet. `head` is its encoded key; without `json` it is deleted. It is a
 * class, to avoid pretenuring (see `TreeNode`).
 */
class BufferedRow {
  constructor(
    readonly head: string,
    /** Its line in the table. */
    readonly line: string | undefined,
    readonly json: string | undefined,
    /** Its last change. */
    readonly diff: RowDiff,
  ) {}
}

/** The former line is parsed and hashed too, so a long row that is deleted takes long. */
const lengthOf = ({ line = '', json = '' }: BufferedRow): number => line.length + json.length

interface BufferedTable extends PlacedTable {
  /** Its path as one text. */
  readonly key: string
  /** By their heads. */
  readonly rows: Map<string, BufferedRow>
}

/** The rows after a `TableEdit`. */
interface EditedTable {
  readonly edit: TableEdit
  readonly open: BufferedTable
  readonly rows: ReadonlyArray<BufferedRow>
}

const maxCharacters = 1 << 16

/**
 * A write buffer for the edits of one entry. No reader sees the states in between, so each table and each row is
 * written once, however many commands change it.
 */
export class EditBuffer {
  /** By their paths. */
  readonly #tables = new Map<string, BufferedTable>()
  readonly #isPauseDue = createPacer()
  #characters = 0
  #state: State

  constructor(state: State) {
    this.#state = state
  }

  /** True if the caller should flush, to bound the memory of the buffer. */
  get isFull(): boolean {
    return this.#characters >= maxCharacters
  }

  /** Applies an edit of the slice `name`. Throws if it does not fit, and has then changed nothing. */
  *apply({ delta, tables }: Edit, name: string): TimeSliced<LazyPatches> {
    const { state, patches } = delta === null ? { state: this.#state, patches: [] } : yield* applySliceDelta(this.#state, name, delta)
    const edited = tables.map((edit) => ({
      edit,
      open: this.#openTable(state, name, edit),
      rows: new Array<BufferedRow>(edit.rows.length),
    }))
    for (const { edit, open, rows } of edited)
      for (let at = 0; at < rows.length; at++) {
        const row = editRow(open, edit.rows[at]!)
        rows[at] = row
        if (this.#isPauseDue(lengthOf(row))) yield
      }
    this.#state = state
    for (const { open, rows } of edited) {
      this.#tables.set(open.key, open)
      for (const row of rows) {
        open.rows.set(row.head, row)
        this.#characters += row.head.length + (row.json?.length ?? 0)
      }
    }
    if (patches === null) return replacePatch([name], (yield* this.flush())[name])
    if (tables.some(({ isCleared }) => isCleared)) yield* this.flush()
    const tablePatches = edited.map((table) => patchesOfTable(table, this.#state))
    return patchesOfSlice(name, patches, tablePatches)
  }

  /** Writes the buffered rows to their tables, and returns the state after all edits so far. */
  *flush(): TimeSliced<State> {
    const tables = [...this.#tables.values()]
    this.#tables.clear()
    this.#characters = 0
    for (const { path, table, rows } of tables) {
      let { contents } = table[internals]
      for (const row of rows.values()) {
        contents = replaceLine(contents, row.head, row.line, row.json)
        if (this.#isPauseDue(lengthOf(row))) yield
      }
      this.#state = withPartAt(this.#state, path, table[internals].withContents(contents))
    }
    return this.#state
  }

  #openTable(state: State, name: string, { field, isCleared }: TableEdit): BufferedTable {
    const key = field === null ? name : `${name}/${field}` // The name of a slice has no slash.
    const known = isCleared ? undefined : this.#tables.get(key)
    if (known !== undefined) return known
    const path: PlacedTable['path'] = field === null ? [name] : [name, field]
    const table = partAt(state, path)
    if (!isTable(table)) throw new Error(`${path.join('.')} is not a table.`)
    return { key, path, table: isCleared ? table[internals].withContents(withoutRows(table[internals].contents)) : table, rows: new Map() }
  }
}

/** A state in which a slice has changed outside its tables. */
interface EditedFields {
  readonly state: State
  /** Null if readers need the whole slice. */
  readonly patches: ReadonlyArray<Patch> | null
}

function* applySliceDelta(before: State, name: string, delta: Delta): TimeSliced<EditedFields> {
  const places = tablesOfSlice(name, before[name])
  // Measure new values now. Otherwise the first command after this server's election would wait for all of them.
  for (const { value } of delta.patches) yield* measureIfNewSliced(value)
  const [slice, patches] = applyDelta(withoutTables(before[name], places), delta)
  yield // A short delta may have copied a long list.
  return { state: withField(before, name, placeTables(slice, places)), patches: touchesTable(patches, places) ? null : patches }
}

const editRow = ({ table, rows }: BufferedTable, { head, next }: RowEdit): BufferedRow => {
  const buffered = rows.get(head)
  const line = buffered ? buffered.line : lineAt(table[internals].contents.rows, head)
  const former = buffered ? buffered.json : line && jsonOfLine(line)
  if (next === null || typeof next === 'string') {
    const json = next ?? undefined
    return new BufferedRow(head, line, json, makeRowDiff(head, former, json))
  }
  const [row, patches] = applyDelta(fromJson(former!), next)
  return new BufferedRow(head, line, stateToJson(row), { head, patches })
}

const patchesOfTable = ({ edit, open: { path }, rows }: EditedTable, state: State): LazyPatches => {
  if (edit.isCleared) return replacePatch(path, partAt(state, path))
  const diffs = rows.map(({ diff }) => diff)
  return patchesOfRows(path, diffs)
}
