import type { TimeSliced } from '../../service/timeSlices.js'
import { type Contents, headOfEntry, type Index, jsonOfLine } from '../rows/contents.js'
import { type Fields, isOversized, isOversizedWithNulls, oversizedAdvice, oversizedHead } from '../rows/entries.js'
import { createPacer, type Lines, linesIn, linesOf } from '../rows/lines.js'
import { headOfLine, keyOfHead } from '../rows/order.js'

/* Refuses rows whose array would have too many entries in an index. */

/** Throws if a command may not write this line. Only the indexes that the log names count, so all servers agree. */
export const checkRow = ({ counted: { indexes } }: Contents, line: string, countsNulls = false): void => {
  if (indexes.length === 0) return
  const row: unknown = JSON.parse(jsonOfLine(line))
  const exceeds = countsNulls ? isOversizedWithNulls : isOversized
  const fields = indexes.find((one) => exceeds(one, line, row))
  if (fields !== undefined) throw oversized(headOfLine(line), fields)
}

/** The same for many lines. */
export function* checkRows(contents: Contents, rows: Lines = contents.rows): TimeSliced<void> {
  const isPauseDue = createPacer()
  for (const line of linesIn(rows)) {
    if (line.includes('[')) checkRow(contents, line)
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
