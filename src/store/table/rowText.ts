import { freeze } from 'immer'
import { flawOf, sentenceOf } from '../values/plain.js'
import { jsonOfLine } from '../rows/contents.js'
import { headOfKey } from '../rows/order.js'
import { kindOf } from '../../options/kind.js'
import { stateTextOf, valueOf } from '../values/json.js'
import { hasFormerReads } from './formerReads.js'

/** Throws unless a program's key is a text. */
export const headOf = (key: unknown): string => {
  if (typeof key !== 'string') throw new TypeError(`The key of a row is a text, not ${kindOf(key)}.`)
  return headOfKey(key)
}

/** The JSON of a program's row. Throws if it cannot be replicated. `table` names the table in the error. */
export const jsonOfRow = (table: string, key: string, row: unknown, asJson = !hasFormerReads()): string => {
  const flaw = flawOf(row, '', asJson)
  if (flaw !== null) throw new TypeError(sentenceOf({ ...flaw, path: `${table}[${JSON.stringify(key)}]${flaw.path}` }))
  return stateTextOf(row)
}

export const rowOfLine = (line: string): unknown => valueOf(jsonOfLine(line))

export const frozenRowOfLine = (line: string): unknown => freeze(rowOfLine(line), true)
