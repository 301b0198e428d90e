import type { Contents, Index } from '../../../values/rows/contents.js'
import { headOfValueOrNull, isDotted } from '../../../values/rows/entries.js'
import { above } from '../../../values/rows/lines.js'
import { requiredBy } from '../../../values/rows/nulls.js'
import { headOfLine, type IndexValue, isIndexValue, keyOfHead } from '../../../values/rows/order.js'
import { flag, optional, record, whole } from '../../../options/checks.js'
import { InvalidOption } from '../../../options/invalidOption.js'
import { cursorOf, placeIn } from './cursor.js'
import { checkString, hasFormerReads, missesNulls } from './formerReads.js'
import { kindOf } from '../../../options/kind.js'
import { hasSameRows, reach, type Reach } from '../../../values/tableInternals.js'
import { frozenRowOfLine, headOf } from './rowText.js'
import { headsIn, isSameSpan, nextOf, reachOf, rowLinesIn, type Span, type SpanBounds, spanOf, wholeSpan } from './span.js'
import type { PageOptions, RangeOptions } from '../../../values/tableTypes.js'
import { warnOnce } from './warnings.js'
import { watchedSearch } from './watchedSearches.js'

/* The reads that tables, their drafts and selections share. */

/** Gives the row of a line, which is the one at `position` of a walk. Undefined: a reducer has deleted it since. */
export type RowReader = (line: string, position: number) => unknown

const spanKey: unique symbol = Symbol.for('rxraft.span')

/** A copy by a spread gets this key, so no state takes it. */
export const copyMark = Symbol.for('rxraft.rows')

/** `shallowEqual`, `deepEqual` and `structuredClone` see only own properties. Without it all tables look the same. */
const rowsProperty: PropertyDescriptor = {
  enumerable: true,
  get(this: AnyRows) {
    return [...this]
  },
}

export const inspectKey = Symbol.for('nodejs.util.inspect.custom')

/** `console.log` shows this many rows. */
const maxShown = 100

abstract class AnyRows {
  declare readonly [copyMark]: true

  constructor() {
    this[copyMark] = true
    if (!hasFormerReads()) Object.defineProperty(this, 'rows', rowsProperty)
  }

  abstract get [spanKey](): Span
  protected abstract rowAt(line: string, position: number): unknown

  get size(): number {
    return this[spanKey].size
  }

  *keys(): IterableIterator<string> {
    for (const head of headsIn(this[spanKey])) yield keyOfHead(head)
  }

  *values(): IterableIterator<unknown> {
    for (const [, row] of this.entries()) yield row
  }

  *entries(): IterableIterator<[string, unknown]> {
    let position = 0
    for (const line of rowLinesIn(this[spanKey])) {
      const row = this.rowAt(line, position++)
      if (row !== undefined) yield [keyOfHead(headOfLine(line)), row]
    }
  }

  [Symbol.iterator](): IterableIterator<[string, unknown]> {
    return this.entries()
  }

  forEach(visit: (row: unknown, key: string) => void): void {
    for (const [key, row] of this) visit(row, key)
  }

  toJSON(): Record<string, unknown> {
    return Object.fromEntries(this)
  }

  [hasSameRows](other: unknown): boolean {
    return typeof other === 'object' && other !== null && spanKey in other && isSameSpan(this[spanKey], (other as AnyRows)[spanKey])
  }

  [inspectKey](_: number, options: object, inspect: (value: unknown, options: object) => string): string {
    const shown = new Map<string, unknown>()
    for (const line of rowLinesIn(this[spanKey])) if (shown.set(keyOfHead(headOfLine(line)), frozenRowOfLine(line)).size === maxShown) break
    const more = this.size > shown.size ? ` and ${this.size - shown.size} more` : ''
    return inspect(shown, options).replace(/^Map\(\d+\)/, `Table(${this.size})`) + more
  }
}

class TableSelection extends AnyRows {
  readonly #span: Span
  readonly #query: SpanBounds
  readonly #read: RowReader

  constructor(span: Span, query: SpanBounds, read: RowReader) {
    super()
    this.#span = span
    this.#query = query
    this.#read = read
    Object.freeze(this)
  }

  get [Symbol.toStringTag](): string {
    return 'Selection'
  }

  get [spanKey](): Span {
    return this.#span
  }

  get [reach](): Reach {
    return reachOf(this.#span, this.#query)
  }

  get next(): string | null {
    return cursorOf(this.#span, nextOf(this.#span))
  }

  protected rowAt(line: string, position: number): unknown {
    return this.#read(line, position)
  }
}

export abstract class Searchable extends AnyRows {
  /** The present contents. The index with this name is built, if there is one. */
  protected abstract contentsWith(index?: string): Contents

  get [Symbol.toStringTag](): string {
    return 'Table'
  }

  get [spanKey](): Span {
    return wholeSpan(this.contentsWith())
  }

  by(...args: [name: string, value: unknown, options?: PageOptions]): TableSelection {
    return watchedSearch(args, (given) => this.#by(...given))
  }

  range(...args: [first?: string | RangeOptions<unknown>, second?: RangeOptions<unknown>]): TableSelection {
    return watchedSearch(args, (given) => this.#range(...given))
  }

  #by(name: string, value: unknown, options: PageOptions = {}): TableSelection {
    const [contents, index] = this.#indexed(name)
    const low = headOfValues(index, value)
    const page = pageIn(options)
    return this.#select(contents, index, { ...page, after: placeIn(page.after, index, low), low, high: above(low) })
  }

  #range(first: string | RangeOptions<unknown> = {}, second: RangeOptions<unknown> = {}): TableSelection {
    const [contents, index] = typeof first === 'string' ? this.#indexed(first) : [this.contentsWith(), null]
    const options = typeof first === 'string' ? second : first
    const page = pageIn(options, 'from', 'to')
    const boundOf = (value: unknown): string | null => {
      if (value === undefined) return null
      return index ? headOfValues(index, value) : headOf(value)
    }
    const low = boundOf(options.from)
    const high = boundOf(options.to)
    if (low !== null && high !== null && low > high) reportSwapped(index, page)
    return this.#select(contents, index, { ...page, after: placeIn(page.after, index), low, high, required: requiredBy(low, high) })
  }

  #indexed(name: string): readonly [Contents, Index] {
    const contents = this.contentsWith(name)
    const index = contents.indexes.find((one) => one.name === name)
    if (index !== undefined) return [contents, index]
    const others = contents.indexes.map((one) => one.name).join(', ') || 'none'
    throw new TypeError(`The table has no index ${name}: add it to the table in \`initial\`, with \`index\`. It has: ${others}.`)
  }

  #select(contents: Contents, index: Index | null, query: SpanBounds): TableSelection {
    if (index !== null && query.after !== null && query.after.split('\t').length !== index.fields.length + 1)
      throw new InvalidOption('after', 'must be the `next` of the page before')
    if (index !== null) checkLeftOut(index)
    const bounds = index !== null && missesNulls() ? { ...query, required: [...index.fields.keys()].slice(1) } : query
    return new TableSelection(spanOf(contents, index, bounds), bounds, (line, position) => this.rowAt(line, position))
  }
}

/**
 * With `reverse`, swapped bounds are a misreading of that option. Without it, programs may count on no rows when a
 * computed bound passes the other one, so these get a warning.
 */
const reportSwapped = (index: Index | null, { isReversed }: Pick<SpanBounds, 'isReversed'>): void => {
  if (hasFormerReads()) return
  if (isReversed) throw new InvalidOption('from', 'is above `to`. It is the lower bound also with `reverse`: swap the two')
  warnOnce(
    `A range of ${index === null ? 'keys' : `the index ${index.name}`} finds no row, because \`from\` is above \`to\`: swap the two.`,
  )
}

/** Throws if a search would miss rows because a field of the index is nested. */
const checkLeftOut = ({ name, fields, leftOut = 0 }: Index): void => {
  if (leftOut === 0 || hasFormerReads()) return
  const dotted = fields.find(isDotted)
  throw new TypeError(
    `The index ${name} finds no row by ${dotted}, because it reads no nested field: copy that value into a field of the row.`,
  )
}

const headOfValues = ({ name, fields }: Index, given: unknown): string => {
  const values: ReadonlyArray<unknown> = Array.isArray(given) ? given : [given]
  if (values.length === 0 || values.length > fields.length)
    throw new TypeError(`The index ${name} takes a value for ${fields.join(', then for ')}, and got ${values.length} values.`)
  const fits = (value: unknown, i: number): value is IndexValue | null =>
    isIndexValue(value) || (value === null && i > 0 && !hasFormerReads())
  if (values.every(fits)) return values.map(headOfValueOrNull).join('')
  throw new TypeError(`The index ${name} has only texts, numbers and booleans, not ${kindOf(values.find((one, i) => !fits(one, i)))}.`)
}

/**
 * Throws `InvalidOption`. It does not use `checkNames`, because a reducer of a former format that has failed here must
 * fail again, with the same words.
 */
const pageIn = (options: PageOptions, ...others: ReadonlyArray<string>): Omit<SpanBounds, 'low' | 'high'> => {
  record('options', options)
  const known = [...others, 'limit', 'after', 'reverse']
  const unknown = Object.keys(options).find((name) => !known.includes(name))
  if (unknown !== undefined)
    throw new InvalidOption(unknown, `is ${hasFormerReads() ? 'no' : 'not an'} option here: there are ${known.join(', ')}`)
  const { limit, after = null, reverse = false } = options
  optional(whole())('limit', limit)
  if (after !== null) checkString('after', after)
  flag('reverse', reverse)
  return { limit: limit ?? Infinity, after, isReversed: reverse }
}
