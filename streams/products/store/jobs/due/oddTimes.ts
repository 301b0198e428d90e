import { headOfEntry } from '../../../../../src/values/rows/contents.js'
import { type Lines, linesIn, rankOf } from '../../../../../src/values/rows/lines.js'
import { headOfValue, keyOfHead } from '../../../../../src/values/rows/order.js'
import type { TableChanges } from '../../../../../src/products/store/table/changes.js'
import { isRecord, partAt } from '../../../../../src/values/state.js'
import { timeOf } from './queue.js'

/* Detects due times in a wrong unit or of a wrong type. */

/** A smaller time is one in seconds, or a duration. */
const in1973 = 1e11

/** True for a time that would be due at once by mistake. The time 0 means now, and a test counts its time from 0. */
export const isInSeconds = (at: number, nowMs: number): boolean => at > 0 && at < in1973 && nowMs >= in1973

/** A warning about a time in microseconds or nanoseconds, or null. The largest numbers may mean never. */
export const oddNumberIn = (index: Lines, nowMs: number): string | null => {
  if (nowMs < in1973) return null
  const firstIn = (from: number, to: number): string | undefined => {
    const start = rankOf(index, headOfValue(from))
    const end = rankOf(index, headOfValue(to))
    return start < end ? linesIn(index, start, end).next().value! : undefined
  }
  const entry = firstIn(nowMs * 500, nowMs * 2_000) ?? firstIn(nowMs * 5e5, nowMs * 2e6)
  if (entry === undefined) return null
  return `The time ${timeOf(entry)} of the row ${JSON.stringify(keyOfHead(headOfEntry(entry)))} never comes. Is it in microseconds or nanoseconds?`
}

/** A warning about a time that is an object, or null. An index leaves such a row out. */
export const objectIn = (changes: TableChanges | null, field: string): string | null => {
  const start = `${JSON.stringify(field)}:{`
  if (changes?.linesIn(null).some((line) => line.includes(start)) !== true) return null
  const row = changes.rows.find(({ after }) => isRecord(partAt(after, [field])))
  return row === undefined ? null : `The time of the row ${JSON.stringify(row.key)} is an object, so it never comes.`
}
