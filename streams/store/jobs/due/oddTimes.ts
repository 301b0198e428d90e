import { headOfEntry } from '../../../../src/store/rows/contents.js'
import { above, type Lines, linesIn, rankOf } from '../../../../src/store/rows/lines.js'
import { headOfValue, keyOfHead } from '../../../../src/store/rows/order.js'
import type { TableChanges } from '../../../../src/store/table/changes.js'
import { isRecord, partAt } from '../../../../src/store/values/state.js'
import { timeOf } from './queue.js'

/* Detects due times in a wrong unit or of a wrong type. Each function returns a warning about one such row, or null. */

/** A smaller time is one in seconds, or a duration. */
const in1973 = 1e11

/** The time 0 means now, and the largest numbers may mean never. */
export const oddNumberIn = (index: Lines, nowMs: number): string | null => {
  if (nowMs < in1973) return null // A test counts its time from 0.
  const firstIn = (from: number, to: number): string | undefined => {
    const start = rankOf(index, above(headOfValue(from)))
    const end = rankOf(index, headOfValue(to))
    return start < end ? linesIn(index, start, end).next().value! : undefined
  }
  const entry = firstIn(0, in1973) ?? firstIn(nowMs * 500, nowMs * 2_000) ?? firstIn(nowMs * 5e5, nowMs * 2e6)
  if (entry === undefined) return null
  const effect = timeOf(entry) < nowMs ? 'is due at once. Is it in seconds?' : 'never comes. Is it in microseconds or nanoseconds?'
  return `The time ${timeOf(entry)} of the row ${JSON.stringify(keyOfHead(headOfEntry(entry)))} ${effect}`
}

/** An index leaves such a row out. */
export const objectIn = (changes: TableChanges | null, field: string): string | null => {
  const start = `${JSON.stringify(field)}:{`
  if (changes?.linesIn(null).some((line) => line.includes(start)) !== true) return null
  const row = changes.rows.find(({ after }) => isRecord(partAt(after, [field])))
  return row === undefined ? null : `The time of the row ${JSON.stringify(row.key)} is an object, so it never comes.`
}
