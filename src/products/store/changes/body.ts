import { freeze } from 'immer'
import type { KeyChange } from '../../../idempotency/table.js'
import type { TimeSliced } from '../../../timeSlices.js'
import { jsonOfLine } from '../../../values/rows/contents.js'
import { headOfLine } from '../../../values/rows/order.js'
import type { Delta } from '../../../values/delta.js'
import { fromJson, stateToJson } from '../../../values/json.js'
import { type Edit, RowEdit, type TableEdit } from './edits.js'
import type { LoggedCommand, Reply } from '../format/command.js'

/*
 * The body of a `Changes` entry, as lines. The first is the batch as its dispatcher sent it. Then each command has a
 * line for its result, and one for each row that it has changed. With `→` for a tab:
 *
 *   {"_tag":"Reduce","session":4,"serial":7,"commands":[{"type":"box/moved","payload":"b17"}],"hash":3054}
 *   {"growth":-52,"tables":[{"field":"bookings","rows":3}]}
 *   b17→                                                      a row is deleted
 *   b18→{"owner":"ann","seat":4}                              a small row is set
 *   b19→~{"patches":[{"op":"remove","path":["guests",0]}]}    a large row changes
 */

/** The result of a command at the leader, and its changes, as the log holds them. */
export interface LoggedResult {
  /** The command for the active version, if it was made for another one. */
  readonly converted?: LoggedCommand | undefined
  readonly problem: string | null
  readonly reply?: Reply | undefined
  /** By how many bytes the state is larger than before. */
  readonly growth: number
  readonly edit: Edit | null
  /** The idempotency key that the command takes. */
  readonly keys?: KeyChange | undefined
  /** True if the table of keys has given this result. No reducer has run, and no reader sees the command. */
  readonly isUnreduced?: true | undefined
}

/** The first line of a result. It leaves out what is null, false or 0. */
interface ResultLine extends Pick<LoggedResult, 'converted' | 'reply' | 'keys' | 'isUnreduced'> {
  readonly problem: string | undefined
  readonly growth: number | undefined
  readonly delta: Delta | undefined
  readonly tables: ReadonlyArray<TableSummary> | undefined
}

interface TableSummary {
  readonly field: string | undefined
  readonly isCleared: true | undefined
  readonly rows: number
}

const deltaMark = '~'

export const firstLineOf = ({ converted, problem, reply, growth, edit, keys, isUnreduced }: LoggedResult): string => {
  const tables = edit?.tables ?? []
  const line: ResultLine = {
    converted,
    problem: problem ?? undefined,
    reply,
    keys,
    isUnreduced,
    growth: growth || undefined,
    delta: edit?.delta ?? undefined,
    tables: tables.length > 0 ? tables.map(summaryOf) : undefined,
  }
  return `${stateToJson(line)}\n`
}

export const encodeResult = (result: LoggedResult): ReadonlyArray<string> => {
  const lines = [firstLineOf(result)]
  for (const { rows } of result.edit?.tables ?? []) for (const { head, next } of rows) lines.push(`${head}${encodeRowEdit(next)}\n`)
  return lines
}

const encodeRowEdit = (next: RowEdit['next']): string => {
  if (next === null) return ''
  return typeof next === 'string' ? next : deltaMark + stateToJson(next)
}

const summaryOf = ({ field, isCleared, rows }: TableEdit): TableSummary => ({
  field: field ?? undefined,
  isCleared: isCleared || undefined,
  rows: rows.length,
})

/** Reads the result of the next command from the lines. Throws if they end too early. */
export function* decodeResult(nextLine: () => string, isPauseDue: (length: number) => boolean): TimeSliced<LoggedResult> {
  const result = fromJson(nextLine()) as ResultLine
  const { converted, problem = null, reply, keys, isUnreduced, growth = 0, delta = null, tables: summaries = [] } = result
  const tables = summaries.map(({ field = null, isCleared = false, rows }) => ({ field, isCleared, rows: new Array<RowEdit>(rows) }))
  for (const { rows } of tables)
    for (let at = 0; at < rows.length; at++) {
      const line = nextLine()
      rows[at] = new RowEdit(headOfLine(line), decodeRowEdit(jsonOfLine(line)), null)
      if (isPauseDue(line.length)) yield
    }
  const edit = delta === null && tables.length === 0 ? null : { delta, tables }
  return { converted, problem, reply: freeze(reply, true), growth, edit, keys, isUnreduced }
}

const decodeRowEdit = (json: string): RowEdit['next'] => (json.startsWith(deltaMark) ? (fromJson(json.slice(1)) as Delta) : json || null)
