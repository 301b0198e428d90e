import { hashOfLine } from '../../../values/rows/contents.js'
import { forReaders } from '../../../values/forReaders.js'
import { isBytes } from '../../../values/plain.js'
import { frozenRowOfLine } from './rowText.js'

/*
 * A table keeps its rows as text. React and `select` take a new object for a change, so a row that was read stays the
 * same object for as long as a program holds it.
 */

const held = new Map<string | number, { readonly line: string; readonly row: WeakRef<object> }>()

/** V8 hashes a longer text by its length alone, so rows of one size would make the map a list. */
const maxHashedLength = 16_383
const startLength = 1_000

/** Goes round, and forgets the rows that the garbage collector has taken. */
let sweeping = held.entries()

/** The row of a line. Unless `isKept`, a row that no program holds yet may be another object the next time. */
export const sharedRowOfLine = (line: string, isKept: boolean): unknown => {
  const key = keyOf(line)
  const found = held.get(key)
  const known = found?.line === line ? found.row.deref() : undefined
  if (known !== undefined) return known
  const row = line.includes('{"$bytes":') ? forReaders(frozenRowOfLine(line)) : frozenRowOfLine(line)
  if (!isKept || typeof row !== 'object' || row === null || isBytes(row)) return row
  held.set(key, { line, row: new WeakRef(row) })
  sweep()
  sweep()
  return row
}

/** A long line goes by its beginning, which has the key of its row. Further versions of that row go by their hashes. */
const keyOf = (line: string): string | number => {
  if (line.length <= maxHashedLength) return line
  const start = line.slice(0, startLength)
  const first = held.get(start)
  if (first?.line === line) return start
  const hash = hashOfLine(line)
  return first === undefined && !held.has(hash) ? start : hash
}

const sweep = (): void => {
  const next = sweeping.next()
  if (next.done === true) sweeping = held.entries()
  else if (next.value[1].row.deref() === undefined) held.delete(next.value[0])
}
