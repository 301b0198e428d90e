import { freeze, isDraft, isDraftable } from 'immer'
import { atOnce } from '../../../timeSlices.js'
import { supports } from '../../../values/formats.js'
import { copyOfBytes } from '../../../values/bytes.js'
import { isBytes, minJsonLength } from '../../../values/plain.js'
import { stateIsFull } from '../../../values/size.js'
import { buildIndexes, bytesOfContents, type Contents, growthBy, replaceLine, withoutRows } from '../../../values/rows/contents.js'
import { headOfLine, keyOfHead } from '../../../values/rows/order.js'
import type { Runs } from './reruns.js'
import type { ChangedTable, TableRun } from '../../../values/tableInternals.js'
import { LooseRows, type Peek } from './looseRows.js'
import { rowCheckOf } from './oversized.js'
import { Searchable } from './reads.js'
import { draftRow, draftWithBytes, type RowDraft } from './rowDraft.js'
import { headOf, jsonOfRow, rowOfLine } from './rowText.js'
import { lineAt } from '../../../values/rows/deferred.js'

/** The most rows of a table that one command may read or write. It is part of the log's format. */
export const maxRowsPerCommand = 100_000

/** A longer row with an array may have thousands of entries in an index. They take far longer than its size does. */
const maxLightLength = 1_000

/** A row that a reducer has accessed. */
type OpenRow =
  /** `source` is the object that it was set to, if it was. */
  | { readonly _tag: 'Drafted'; readonly row: object; readonly draft: RowDraft; readonly source?: unknown }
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
  readonly #runs: Runs
  /** The drafts of rows that were replaced or deleted. The slice may still have them. */
  readonly #dropped: RowDraft[] = []
  /** By their heads. */
  readonly #open = new Map<string, OpenRow>()
  /** The heads that were used since the last search, and the loose rows. Both are made by the first search. */
  #used: Set<string> | undefined
  #loose: LooseRows | undefined
  /** The JSON of heavy rows, by their heads. They enter the contents when it is known that all of them fit. */
  #heavy: Map<string, string> | undefined
  #heavyGrowth = 0
  readonly #room: () => number
  /** False in a format before `plainDrafts`. */
  readonly #isPlain: boolean
  /** The line that each written row had before this run, by its head. Null after `clear()`. */
  #formerLines: Map<string, string | undefined> | null = new Map()
  #found: { readonly rows: Contents['rows']; readonly head: string; readonly line: string | undefined } | undefined

  constructor(contents: Contents, path: string, run: TableRun, runs: Runs, room: () => number) {
    super()
    this.#contents = contents
    this.#bytesBefore = bytesOfContents(contents)
    this.#path = path
    this.#run = run
    this.#runs = runs
    this.#room = room
    this.#isPlain = supports(run, 'plainDrafts')
  }

  has(key: string): boolean {
    const head = headOf(key)
    const open = this.#open.get(head)
    return open === undefined ? this.#lineAt(head) !== undefined : open._tag !== 'Deleted'
  }

  get(key: string): unknown {
    return this.#rowOf(headOf(key))
  }

  set(key: string, row: unknown): void {
    const head = headOf(key)
    const open = this.#open.get(head)
    if (this.#isPlain && isSource(row) && !Object.isFrozen(row)) {
      const isKept = this.#runs.openGiven().add(this, head, row, open?._tag === 'Drafted' ? open.draft : undefined)
      if (isKept) return this.#use(head)
    }
    this.#drop(head)
    // A frozen row is written at once. So `get` makes a draft of it, which the reducer can change.
    if (!Object.isFrozen(row)) return void this.#hold(head, { _tag: 'Given', row })
    this.#write(head, row)
    this.#hold(head, { _tag: 'Written' })
  }

  delete(key: string): boolean {
    if (!this.has(key)) return false
    const head = headOf(key)
    const open = this.#open.get(head)
    if (open?._tag === 'Drafted') this.#runs.given?.delete(open.draft)
    this.#drop(head)
    this.#hold(head, { _tag: 'Deleted' })
    return true
  }

  clear(): void {
    for (const head of this.#open.keys()) this.#drop(head)
    this.#open.clear()
    this.#used?.clear()
    this.#heavy = undefined
    this.#heavyGrowth = 0
    this.#formerLines = null
    this.#contents = withoutRows(this.#contents)
  }

  /** Asks for another run if a search may have missed a change. */
  static checkSearches(table: DraftedTable): void {
    table.#loose?.checkAll()
  }

  /** Writes all open rows, at the end of the reducer. */
  static finish(table: DraftedTable): void {
    table.#open.forEach((open, head) => table.#writeOpen(head, open, table.#isPlain))
    for (const draft of table.#dropped) draft.changed(true)
    if (table.#heavyGrowth > 0 && table.#growth() > table.#room()) throw new Error(stateIsFull)
    table.#writeHeavy()
    if (!table.#isPlain) for (const open of table.#open.values()) if (open._tag === 'Given') freeze(open.row, true)
  }

  static contentsOf(table: DraftedTable): Contents {
    return table.#contents
  }

  /** Hands over the objects that the reducer has put into rows, to be frozen. */
  static release(table: DraftedTable): void {
    for (const open of table.#open.values()) {
      if (open._tag === 'Given') table.#runs.openGiven().store(open.row)
      if (open._tag === 'Drafted' && (open.source !== undefined || open.draft.given.length > 0))
        table.#runs.openGiven().store([open.source, ...open.draft.given])
    }
  }

  static formerLines(table: DraftedTable): ChangedTable['formerLines'] {
    return table.#formerLines
  }

  protected contentsWith(index?: string): Contents {
    this.#used ??= new Set(this.#open.keys())
    this.#loose ??= new LooseRows(this.#isPlain ? this.#contents.indexes.flatMap(({ fields }) => fields) : [], this.#path, this.#runs)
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
    const { immer } = this.#run
    const onAccess = (): void => this.#use(head)
    if (open?._tag === 'Given' && this.#isPlain && isSource(open.row)) {
      const jsonOf = (row: unknown): string => this.#jsonOf(head, row)
      const draft = isBytes(open.row)
        ? draftWithBytes(immer, copyOfBytes(open.row), onAccess)
        : this.#runs.openGiven().draft(open.row, { immer, jsonOf, onAccess, onMiss: this.#runs.onMissedSource })
      return this.#hold(head, { _tag: 'Drafted', row: draft.row, draft, source: open.row }).row
    }
    if (open !== undefined && open._tag !== 'Written') return this.#hold(head, open).row
    if (this.#heavy?.has(head)) this.#writeHeavy()
    const line = this.#lineAt(head)
    if (line === undefined) return undefined
    const base = rowOfLine(line)
    const hasBytes = this.#isPlain && line.includes('{"$bytes":')
    if (!isDraftable(base) && !(hasBytes && isBytes(base))) return base
    const draft = (hasBytes ? draftWithBytes : draftRow)(immer, base as object, onAccess)
    return this.#hold(head, { _tag: 'Drafted', row: draft.row, draft }).row
  }

  /** The row is about to be replaced or deleted. */
  #drop(head: string): void {
    const open = this.#open.get(head)
    if (open?.row === undefined || !this.#isPlain) return
    if (open._tag === 'Drafted' && this.#dropped.length < maxRowsPerCommand) this.#dropped.push(open.draft)
    this.#loose?.check(head)
    this.#loose?.written(head, null)
  }

  #use(head: string): void {
    this.#loose?.check(head)
    this.#used?.add(head)
  }

  #hold(head: string, open: OpenRow): OpenRow {
    this.#open.set(head, open)
    this.#use(head)
    if (this.#open.size <= maxRowsPerCommand) return open
    throw new Error(`A command may use ${maxRowsPerCommand} rows of ${this.#path}: find them with an index, or dispatch several commands.`)
  }

  #writeOpen(head: string, open: OpenRow | undefined, isLast = false): void {
    if (open === undefined || open._tag === 'Written') return
    if (open._tag === 'Deleted') return this.#put(head, undefined)
    const row = open._tag === 'Given' ? open.row : open.draft.changed(isLast)
    if (open._tag === 'Given' || row !== undefined) this.#write(head, row)
  }

  #write(head: string, row: unknown): void {
    const json = this.#jsonOf(head, row)
    const hasArray = json.includes('[')
    if (hasArray) rowCheckOf(this.#run)(this.#contents, `${head}${json}\n`)
    if (this.#isPlain && hasArray && json.length > maxLightLength && !this.#heavy?.has(head)) {
      this.#heavy ??= new Map()
      this.#heavy.set(head, json)
      this.#heavyGrowth += growthBy(this.#contents, head, json)
    } else this.#put(head, json)
    if (this.#growth() > this.#run.maxGrowth) throw new Error(stateIsFull)
  }

  #put(head: string, json: string | undefined): void {
    if (this.#heavy?.has(head)) this.#writeHeavy()
    this.#replace(head, json)
  }

  #replace(head: string, json: string | undefined): void {
    const line = this.#lineAt(head)
    if (this.#formerLines?.has(head) === false) this.#formerLines.set(head, line)
    this.#contents = replaceLine(this.#contents, head, line, json)
  }

  /** Most reducers check, read and write one row. That takes one search. */
  #lineAt(head: string): string | undefined {
    const { rows } = this.#contents
    if (this.#found?.head !== head || this.#found.rows !== rows) this.#found = { rows, head, line: lineAt(rows, head) }
    return this.#found.line
  }

  #writeHeavy(): void {
    if (this.#heavy === undefined) return
    for (const [head, json] of this.#heavy) this.#replace(head, json)
    this.#heavy = undefined
    this.#heavyGrowth = 0
  }

  #growth(): number {
    return bytesOfContents(this.#contents) + this.#heavyGrowth - this.#bytesBefore
  }

  /** A row may have one text a million times. So its length is looked at before its JSON is made. */
  #jsonOf(head: string, row: unknown): string {
    const { maxGrowth } = this.#run
    if (this.#isPlain && exceeds(row, maxGrowth) && exceeds(row, lineAt(this.#contents.rows, head)?.length ?? 0))
      throw new Error(stateIsFull)
    return jsonOfRow(this.#path, keyOfHead(head), row, supports(this.#run, 'jsonValues'), supports(this.#run, 'changes'))
  }
}

const exceeds = (row: unknown, length: number): boolean => minJsonLength(row, length) > length

/** Null for a row whose changes are all noted. */
const peekOf = (open: OpenRow | undefined): Peek | null => {
  if (open?._tag === 'Drafted') return open.draft.isFlat() ? null : (field): unknown => open.draft.peek(field)
  const { row } = open ?? {}
  return typeof row === 'object' && row !== null ? (field): unknown => Reflect.get(row, field) : null
}

/** True for a given row that `get` must copy. */
const isSource = (row: unknown): row is object => (isDraftable(row) || isBytes(row)) && !isDraft(row)
