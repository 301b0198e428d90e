import type { TimeSliced } from '../../../timeSlices.js'
import { type FormatRules, supports } from '../../../values/formats.js'
import { type Contents, headOfEntry, type Index, jsonOfLine } from '../../../values/rows/contents.js'
import { lineAt } from '../../../values/rows/deferred.js'
import { type Fields, isOversized, isOversizedWithNulls, oversizedAdvice, oversizedHead, valueAt } from '../../../values/rows/entries.js'
import { createPacer, type Lines, linesIn, linesOf } from '../../../values/rows/lines.js'
import { headOfLine, keyOfHead } from '../../../values/rows/order.js'

/* Refuses rows that an index cannot hold: their array would have too many entries, or they have two arrays. */

/** Throws if a command may not write this line. Only the indexes that the log names count, so all servers agree. */
const checkRow = ({ counted: { indexes } }: Contents, line: string, countsNulls = false): void => {
  if (indexes.length === 0) return
  const row: unknown = JSON.parse(jsonOfLine(line))
  const exceeds = countsNulls ? isOversizedWithNulls : isOversized
  const fields = indexes.find((one) => exceeds(one, line, row))
  if (fields !== undefined) throw oversized(headOfLine(line), fields)
}

/**
 * The same for a command that only the leader reduces. An index would miss the row by the items of a second array. A
 * row that has such items already stays writable, or no command could finish its due work.
 */
const checkNewRow = (contents: Contents, line: string): void => {
  checkRow(contents, line, true)
  if (line.indexOf('[') === line.lastIndexOf('[')) return
  for (const { name, fields } of contents.indexes)
    if (hasSecondArray(fields, line) && !hasSecondArray(fields, lineAt(contents.rows, headOfLine(line))))
      throw new TypeError(
        `The index ${name} takes an array in only one of ${fields.join(', ')}, and a row has two: make an index for each.`,
      )
}

const hasSecondArray = (fields: Fields, line: string | undefined): boolean => {
  if (fields.length === 1 || line === undefined) return false
  const row: unknown = JSON.parse(jsonOfLine(line))
  const [, ...later] = fields.map((field) => valueAt(row, field)).filter((value) => Array.isArray(value))
  return later.some(({ length }) => length > 0)
}

/** In a former format each replica reduces, so a command that applied then must apply now. */
export const rowCheckOf = (rules: FormatRules): typeof checkNewRow => (supports(rules, 'changes') ? checkNewRow : checkRow)

/** Checks many lines. */
export function* checkRows(contents: Contents, rows: Lines = contents.rows, check = checkRow): TimeSliced<void> {
  const isPauseDue = createPacer()
  for (const line of linesIn(rows)) {
    if (line.includes('[')) check(contents, line)
    if (isPauseDue(line.length)) yield
  }
}

/** Throws if an index lacks such a row. A search would miss it. */
export const checkIndex = ({ fields, entries }: Index): void => {
  if (entries?.text.startsWith(oversizedHead) === true) throw oversized(headOfEntry(linesOf(entries.text)[0]!), fields)
}

const maxShownKey = 200

const oversized = (head: string, fields: Fields): Error => {
  const key = JSON.stringify(keyOfHead(head).slice(0, maxShownKey))
  return new RangeError(`The row ${key} does not fit in the index of ${fields.join(', ')}. ${oversizedAdvice}`)
}
