import { freeze, isDraft, isDraftable } from 'immer'
import { atOnce } from '../../service/timeSlices.js'
import { supports } from '../format/formats.js'
import { isBytes, minJsonLength } from '../values/plain.js'
import { stateIsFull } from '../format/size.js'
import { buildIndexes, bytesOfContents, type Contents, growthBy, withoutRows, withRow } from '../rows/contents.js'
import { headOfLine, keyOfHead } from '../rows/order.js'
import { draftGiven, freezeGiven } from './givenRow.js'
import type { TableRun } from '../values/tableInternals.js'
import { LooseRows, type Peek } from './looseRows.js'
import { checkRow } from './oversized.js'
import { Searchable } from './reads.js'
import { draftRow, draftWithBytes, type RowDraft } from './rowDraft.js'
import { headOf, jsonOfRow, rowOfLine } from './rowText.js'
import { lineAt } from '../rows/deferred.js'

/** The most rows of a table that one command may read or write. It is part of the log's format. */
export const maxRowsPerCommand = 100_000

/** A longer row with an array may have thousands of entries in an index. They take far longer than its size does. */
const maxLightLength = 1_000

/** A row that a reducer has accessed. */
type OpenRow =
  /** `source` is the object that it was set to, if it was. */
  | ({ readonly _tag: 'Drafted'; readonly source?: unknown } & RowDraft)
  /** The reducer has set it, and may still change it. */
  | { readonly _tag: 'Given'; readonly row: unknown }
  /** It cannot change, and the contents have it. */
  | { readonly _tag: 'Written'; readonly row?: undefined }
  | { readonly _tag: 'Deleted'; readonly row?: undefined }

/**
 * A table while one reducer runs. The reducer changes its open rows as it likes. They are written before each search,
 * as far as they may have changed since the last one, and all once more at its end.
 */
export class DraftedTable extends Searchable {
  #contents: Contents
  readonly #bytesBefore: number
  readonly #path: string
  readonly #run: TableRun
  /** By their heads. */
  readonly #open = new Map<string, OpenRow>()
  readonly #used = new Set<string>()
  readonly #loose: LooseRows
  /** The JSON of heavy rows, by their heads. They enter the contents when it is known that all of them fit. */
  readonly #heavy = new Map<string, string>()
  #heavyGrowth = 0
  readonly #room: () => number
  /** False in a format before `plainDrafts`. */
  readonly #isPlain: boolean
  #isCleared = false

  constructor(contents: Contents, path: string, run: TableRun, room: () => number) {
    super()
    this.#contents = contents
    this.#bytesBefore = bytesOfContents(contents)
    this.#path = path
    this.#run = run
    this.#room = room
    this.#isPlain = supports(run, 'plainDrafts')
    this.#loose = new LooseRows(this.#isPlain ? contents.indexes.flatMap(({ fields }) => fields) : [])
  }

  has(key: string): boolean {
    const head = headOf(key)
    const open = this.#open.get(head)
    return open === undefined ? lineAt(this.#contents.rows, head) !== undefined : open._tag !== 'Deleted'
  }

  get(key: string): unknown {
    return this.#rowOf(headOf(key))
  }

  set(key: string, row: unknown): void {
    const head = headOf(key)
    this.#loose.written(head, null)
    // A frozen row is written at once. So `get` makes a draft of it, which the reducer can change.
    if (!Object.isFrozen(row)) return void this.#hold(head, { _tag: 'Given', row })
    this.#write(head, row)
    this.#hold(head, { _tag: 'Written' })
  }

  delete(key: string): boolean {
    const had = this.has(key)
    if (had) this.#hold(headOf(key), { _tag: 'Deleted' })
    return had
  }

  clear(): void {
    this.#open.clear()
    this.#used.clear()
    this.#loose.clear()
    this.#heavy.clear()
    this.#heavyGrowth = 0
    this.#isCleared = true
    this.#contents = withoutRows(this.#contents)
  }

  /** The contents at the end of the reducer. A row that it has set is frozen, as immer would. */
  static finish(table: DraftedTable): Contents {
    for (const [head, open] of table.#open) {
      if (!table.#used.has(head) && table.#loose.wasMissed(head))
        throw new Error(`A search may have missed a change of ${table.#nameOf(head)}. Among so many rows, change one only through \`get\`.`)
      table.#writeOpen(head, open)
    }
    if (table.#heavyGrowth > 0 && table.#growth() > table.#room()) throw new Error(stateIsFull)
    table.#writeHeavy()
    for (const open of table.#open.values()) {
      if (table.#isPlain) release(open)
      else if (open._tag === 'Given') freeze(open.row, true)
    }
    return table.#contents
  }

  /** The heads of all rows that may have changed. Null after `clear()`. */
  static usedHeads(table: DraftedTable): ReadonlyArray<string> | null {
    return table.#isCleared ? null : [...table.#open.keys()]
  }

  protected contentsWith(index?: string): Contents {
    for (const head of new Set([...this.#used, ...(index === undefined ? [] : this.#loose.changed())])) {
      const open = this.#open.get(head)
      this.#writeOpen(head, open)
      this.#loose.written(head, peekOf(open))
    }
    this.#used.clear()
    this.#writeHeavy()
    if (index !== undefined) this.#contents = atOnce(buildIndexes(this.#contents, index))
    return this.#contents
  }

  protected rowAt(line: string): unknown {
    return this.#rowOf(headOfLine(line))
  }

  #rowOf(head: string): unknown {
    const open = this.#open.get(head)
    const onAccess = (): void => void this.#used.add(head)
    if (open?._tag === 'Given' && this.#isPlain && (isDraftable(open.row) || isBytes(open.row)) && !isDraft(open.row)) {
      const draft = draftGiven(this.#run.immer, open.row as object, (row) => this.#jsonOf(head, row), onAccess)
      return this.#hold(head, { _tag: 'Drafted', source: open.row, ...draft }).row
    }
    if (open !== undefined && open._tag !== 'Written') return this.#hold(head, open).row
    if (this.#heavy.has(head)) this.#writeHeavy()
    const line = lineAt(this.#contents.rows, head)
    if (line === undefined) return undefined
    const base = rowOfLine(line)
    const hasBytes = this.#isPlain && line.includes('{"$bytes":')
    if (!isDraftable(base) && !(hasBytes && isBytes(base))) return base
    return this.#hold(head, { _tag: 'Drafted', ...(hasBytes ? draftWithBytes : draftRow)(this.#run.immer, base as object, onAccess) }).row
  }

  #hold(head: string, open: OpenRow): OpenRow {
    this.#open.set(head, open)
    this.#used.add(head)
    if (this.#open.size <= maxRowsPerCommand) return open
    throw new Error(`A command may use ${maxRowsPerCommand} rows of ${this.#path}: find them with an index, or dispatch several commands.`)
  }

  #writeOpen(head: string, open: OpenRow | undefined): void {
    if (open === undefined || open._tag === 'Written') return
    if (open._tag === 'Deleted') return this.#put(head, undefined)
    const row = open._tag === 'Given' ? open.row : open.changed()
    if (open._tag === 'Given' || row !== undefined) this.#write(head, row)
  }

  #write(head: string, row: unknown): void {
    const json = this.#jsonOf(head, row)
    const hasArray = json.includes('[')
    if (hasArray) checkRow(this.#contents, `${head}${json}\n`)
    if (this.#isPlain && hasArray && json.length > maxLightLength && !this.#heavy.has(head)) {
      this.#heavy.set(head, json)
      this.#heavyGrowth += growthBy(this.#contents, head, json)
    } else this.#put(head, json)
    if (this.#growth() > this.#run.maxGrowth) throw new Error(stateIsFull)
  }

  #put(head: string, json: string | undefined): void {
    if (this.#heavy.has(head)) this.#writeHeavy()
    this.#contents = withRow(this.#contents, head, json)
  }

  #writeHeavy(): void {
    for (const [head, json] of this.#heavy) this.#contents = withRow(this.#contents, head, json)
    this.#heavy.clear()
    this.#heavyGrowth = 0
  }

  #growth(): number {
    return bytesOfContents(this.#contents) + this.#heavyGrowth - this.#bytesBefore
  }

  /** A row may have one text a million times. So its length is looked at before its JSON is made. */
  #jsonOf(head: string, row: unknown): string {
    const { maxGrowth } = this.#run
    const exceeds = (length: number): boolean => minJsonLength(row, length) > length
    if (this.#isPlain && exceeds(maxGrowth) && exceeds(lineAt(this.#contents.rows, head)?.length ?? 0)) throw new Error(stateIsFull)
    return jsonOfRow(this.#path, keyOfHead(head), row, supports(this.#run, 'jsonValues'))
  }

  #nameOf(head: string): string {
    return `${this.#path}[${JSON.stringify(keyOfHead(head))}]`
  }
}

/** Null for a row whose changes are all noted. */
const peekOf = (open: OpenRow | undefined): Peek | null => {
  if (open?._tag === 'Drafted') return open.isFlat() ? null : open.peek
  const { row } = open ?? {}
  return typeof row === 'object' && row !== null ? (field): unknown => Reflect.get(row, field) : null
}

/** Ends the reducer's hold on a row. The slice may have its draft, which must outlive the drafts of the slice in it. */
const release = (open: OpenRow): void => {
  if (open._tag === 'Given') freezeGiven(open.row)
  if (open._tag !== 'Drafted' || (open.source === undefined && open.given.length === 0)) return
  const given = [open.source, ...open.given]
  if (!freezeGiven(given)) Object.assign(open.row, open.changed())
}
