import { freeze, isDraftable } from 'immer'
import { atOnce } from '../../service/timeSlices.js'
import { stateIsFull } from '../values/size.js'
import { bytesOfContents, type Contents, emptied, indexing, withRow } from '../rows/contents.js'
import { lineAt } from '../rows/lines.js'
import { headOfLine, keyOfHead } from '../rows/order.js'
import type { TableRun } from './inside.js'
import { checkRow } from './oversized.js'
import { Searchable } from './reads.js'
import { draftRow, type RowDraft } from './rowDraft.js'
import { headOf, jsonOfRow, rowOfLine } from './rowText.js'

/** The most rows of a table that one command may read or write. It is part of the log's format. */
export const maxRowsPerCommand = 100_000

/** A row that a reducer has in its hands. */
type OpenRow =
  | ({ readonly _tag: 'Drafted' } & RowDraft)
  /** The reducer has set it, and may still change it. */
  | { readonly _tag: 'Given'; readonly row: unknown }
  /** It cannot change, and the contents have it. */
  | { readonly _tag: 'Written'; readonly row?: undefined }
  | { readonly _tag: 'Deleted'; readonly row?: undefined }

/**
 * A table while one reducer runs. The reducer changes its open rows as it likes. They are written before each search,
 * as far as it has used them since the last one, and all once more at its end.
 */
export class DraftedTable extends Searchable {
  #contents: Contents
  readonly #bytesBefore: number
  readonly #path: string
  readonly #run: TableRun
  /** By their heads. */
  readonly #open = new Map<string, OpenRow>()
  readonly #used = new Set<string>()
  #isCleared = false

  constructor(contents: Contents, path: string, run: TableRun) {
    super()
    this.#contents = contents
    this.#bytesBefore = bytesOfContents(contents)
    this.#path = path
    this.#run = run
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
    this.#isCleared = true
    this.#contents = emptied(this.#contents)
  }

  /** The contents at the end of the reducer. A row that it has set is frozen, as immer would. */
  static finish(table: DraftedTable): Contents {
    for (const [head, open] of table.#open) table.#writeOpen(head, open)
    for (const open of table.#open.values()) if (open._tag === 'Given') freeze(open.row, true)
    return table.#contents
  }

  /** The heads of all rows that may have changed. Null after `clear()`. */
  static usedHeads(table: DraftedTable): ReadonlyArray<string> | null {
    return table.#isCleared ? null : [...table.#open.keys()]
  }

  protected contentsWith(index?: string): Contents {
    for (const head of [...this.#used]) this.#writeOpen(head, this.#open.get(head))
    this.#used.clear()
    if (index !== undefined) this.#contents = atOnce(indexing(this.#contents, index))
    return this.#contents
  }

  protected rowAt(line: string): unknown {
    return this.#rowOf(headOfLine(line))
  }

  #rowOf(head: string): unknown {
    const open = this.#open.get(head)
    if (open !== undefined && open._tag !== 'Written') return this.#hold(head, open).row
    const line = lineAt(this.#contents.rows, head)
    if (line === undefined) return undefined
    const base = rowOfLine(line)
    if (!isDraftable(base)) return base
    const { row, changed } = draftRow(this.#run.immer, base as object, () => this.#used.add(head))
    return this.#hold(head, { _tag: 'Drafted', row, changed }).row
  }

  #hold(head: string, open: OpenRow): OpenRow {
    this.#open.set(head, open)
    this.#used.add(head)
    if (this.#open.size <= maxRowsPerCommand) return open
    throw new Error(`A command may use ${maxRowsPerCommand} rows of ${this.#path}: find them with an index, or dispatch several commands.`)
  }

  #writeOpen(head: string, open: OpenRow | undefined): void {
    if (open === undefined || open._tag === 'Written') return
    if (open._tag === 'Deleted') return void (this.#contents = withRow(this.#contents, head, undefined))
    const row = open._tag === 'Given' ? open.row : open.changed()
    if (open._tag === 'Given' || row !== undefined) this.#write(head, row)
  }

  #write(head: string, row: unknown): void {
    const json = jsonOfRow(this.#path, keyOfHead(head), row)
    if (json.includes('[')) checkRow(this.#contents, `${head}${json}\n`)
    this.#contents = withRow(this.#contents, head, json)
    if (bytesOfContents(this.#contents) - this.#bytesBefore > this.#run.maxGrowth) throw new Error(stateIsFull)
  }
}
