import { freeze } from 'immer'
import { describeFlaw, findFlaw } from '../../../values/plain.js'
import { jsonOfLine } from '../../../values/rows/contents.js'
import { headOfKey } from '../../../values/rows/order.js'
import { kindOf } from '../../../options/kind.js'
import { fromJson, stateToJson } from '../../../values/json.js'
import { hasFormerReads } from './formerReads.js'

/** Throws unless a program's key is a text. */
export const headOf = (key: unknown): string => {
  if (typeof key !== 'string')
    throw new TypeError(`The key of a row ${hasFormerReads() ? 'is a text' : 'must be a string'}, not ${kindOf(key)}.`)
  return headOfKey(key)
}

/**
 * The JSON of a program's row. Throws if it cannot be replicated. `table` names the table in the error.
 * A migration may catch that error and store it, so only a reducer's error `advises`.
 */
export const jsonOfRow = (table: string, key: string, row: unknown, asJson = !hasFormerReads(), advises = false): string => {
  const flaw = findFlaw(row, '', asJson, advises)
  if (flaw !== null) throw new TypeError(describeFlaw({ ...flaw, path: `${table}[${JSON.stringify(key)}]${flaw.path}` }))
  return stateToJson(row)
}

export const rowOfLine = (line: string): unknown => fromJson(jsonOfLine(line))

let rowWatcher: ((length: number) => void) | undefined

/** Runs a function, and gives `watcher` the length of each row that is parsed for it. That may throw to end it. */
export const withRowWatcher = <T>(watcher: (length: number) => void, run: () => T): T => {
  const outer = rowWatcher
  rowWatcher = watcher
  try {
    return run()
  } finally {
    rowWatcher = outer
  }
}

export const frozenRowOfLine = (line: string): unknown => {
  rowWatcher?.(line.length)
  return freeze(rowOfLine(line), true)
}
