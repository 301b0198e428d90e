import { bytesOfText, widthOf } from '../size.js'
import { headOfLine, headOfNull, headOfValue, type IndexValue, isIndexValue } from './order.js'

/* The entries that an index has for one row. The row is its parsed JSON. */

/** The fields of one index. */
export type Fields = ReadonlyArray<string>

/** The values of each field of an index in one row. */
type Values = ReadonlyArray<ReadonlyArray<IndexValue | null>>

/**
 * The entries of a row are made in one turn, and each repeats its key. So their number has a limit, and so has their
 * size as a multiple of the row's. Both are part of the log's format.
 */
export const maxEntries = 10_000
export const maxFactor = 64

/**
 * A command cannot write a row beyond these limits, but a new index may find one. It then has one entry with this
 * head, which is below those of all values.
 */
export const oversizedHead = 'a\t'

export const oversizedAdvice =
  `A row may have ${maxEntries} entries there, of ${maxFactor} times its own size. ` +
  'Each item of an array is an entry, and repeats the key and the other fields: shorten them, or the array.'

/** Counts as the log's format does: a row with a null has no entries. */
export const isOversized = (fields: Fields, line: string, row: unknown): boolean => exceedsLimits(valuesOf(fields, row), line)

/** Counts the entries with nulls too. */
export const isOversizedWithNulls = (fields: Fields, line: string, row: unknown): boolean =>
  exceedsLimits(valuesOrNullsOf(fields, row), line)

export const entriesOf = (fields: Fields, line: string, row: unknown): ReadonlyArray<string> => {
  const only = fields.length === 1 ? valueAt(row, fields[0]!) : undefined
  const head = headOfLine(line)
  if (isIndexValue(only)) return [`${headOfValue(only)}${head}\n`] // The usual case needs no lists.
  const all = valuesOrNullsOf(fields, row)
  // The log accepts a row with a null at any size, so such a row must not make every search throw.
  if (exceedsLimits(all, line)) return isOversized(fields, line, row) ? [`${oversizedHead}${head}\n`] : []
  if (all.some(isEmpty)) return []
  let starts = ['']
  for (const values of all) {
    const parts = values.map(headOfValueOrNull)
    starts = parts.length === 1 ? starts.map((start) => start + parts[0]!) : parts.map((part) => starts[0]! + part)
  }
  return starts.map((start) => `${start}${head}\n`)
}

export const headOfValueOrNull = (value: IndexValue | null): string => (value === null ? headOfNull : headOfValue(value))

export const isDotted = (field: string): boolean => field.includes('.')

/** True if the name of a field is a path into this row. An index reads no nested field, so a search would miss it. */
export const isLeftOut = (fields: Fields, row: unknown): boolean =>
  fields.some((field) => isDotted(field) && valueAt(row, field) === undefined && field.split('.').reduce(valueAt, row) !== undefined)

const isEmpty = ({ length }: ReadonlyArray<unknown>): boolean => length === 0

/** The size of the entries without a null, without making them. It is part of the log's format. */
export const bytesOfEntries = (fields: Fields, line: string, row: unknown): number => {
  const all = valuesOf(fields, row)
  return bytesOf(exceedsLimits(all, line) ? [] : all, line)
}

const exceedsLimits = (all: Values, line: string): boolean =>
  !all.some(isEmpty) && all.some(({ length }) => length > 1 && (length > maxEntries || bytesOf(all, line) > maxFactor * bytesOfText(line)))

const bytesOf = (all: Values, line: string): number => {
  let count = 1
  let length = headOfLine(line).length + 1
  for (const values of all) {
    length = length * values.length + count * values.reduce((sum: number, value) => sum + lengthOf(value), 0)
    count *= values.length
  }
  return length * widthOf(line)
}

/** Each number counts as the longest does, so that a full store can still count down. */
const lengthOf = (value: IndexValue | null): number => (typeof value === 'number' ? 18 : headOfValueOrNull(value).length)

/**
 * The values of each field. An entry takes one of each, so a row without a value in a field has none. An array counts
 * for each of its items. Only the first array does, or their numbers would multiply.
 */
const valuesOf = (fields: Fields, row: unknown): Values => {
  const all: (IndexValue | null)[][] = []
  let hasArray = false
  for (const field of fields) {
    const value = valueAt(row, field)
    if (isIndexValue(value)) all.push([value])
    else if (Array.isArray(value) && !hasArray) {
      all.push([...new Set(value.filter(isIndexValue))])
      hasArray = true
    } else all.push([])
  }
  return all
}

/** The same with a null for each field after the first that has no value. */
const valuesOrNullsOf = (fields: Fields, row: unknown): Values =>
  valuesOf(fields, row).map((values, i) => (i > 0 && isEmpty(values) ? [null] : values))

/** In the JSON of a store, a key that begins with `$` has one more. */
export const valueAt = (row: unknown, field: string): unknown => {
  const key = field.startsWith('$') ? `$${field}` : field
  return typeof row === 'object' && row !== null && Object.hasOwn(row, key) ? (row as Readonly<Record<string, unknown>>)[key] : undefined
}
