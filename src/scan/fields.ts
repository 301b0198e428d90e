import { freeze } from 'immer'
import { parseJson } from '../escapedKeys.js'
import { decodeUtf8, encodeUtf8 } from '../platform.js'
import { fieldsOf, isPlainRecord, lacks } from '../records.js'
import { isRecord } from '../values/state.js'

/*
 * A new top-level field of the seed is added to the state once. The log remembers the fields of all seeds, so a field
 * that a command has deleted does not return, and older code can tell which fields it must leave alone.
 */

/** The fields of the first seed, and then those that each later seed has added. */
export type SeedHistory = ReadonlyArray<ReadonlyArray<string>>

/** How the seed of one server differs from that history. */
export interface Fields {
  /** Null until the log holds the state. */
  readonly history: SeedHistory | null
  /** The fields of this seed that the history lacks. */
  readonly added: ReadonlyArray<string>
  /** The other fields that came with or after the newest field of this seed. This code may be older than they are. */
  readonly later: ReadonlyArray<string>
}

export const compareSeed = (seed: unknown, history: SeedHistory | null): Fields => {
  if (history === null) return { history, added: [], later: [] }
  const known = new Set(history.flat())
  const own = new Set(fieldsOf(seed))
  const newest = history.map((fields) => fields.some((field) => own.has(field))).lastIndexOf(true)
  const added = [...own].filter((field) => !known.has(field))
  const since = added.length > 0 ? [] : history.slice(Math.max(newest, 0)).flat()
  return { history, added, later: since.filter((field) => !own.has(field)) }
}

/** The history with the fields of this seed. It stays identical if it has them all. */
export const historyWith = (seed: unknown, { history, added }: Fields): SeedHistory => {
  if (history === null) return [fieldsOf(seed)]
  return added.length === 0 ? history : [...history, added]
}

/** Copies the missing `fields` from `source`. The value stays identical if nothing is copied. */
export const withFields = <S>(value: S, source: unknown, fields: ReadonlyArray<string>): S => {
  if (fields.length === 0 || !isPlainRecord(source)) return value
  const missing = fields.filter((field) => lacks(value, field) && Object.hasOwn(source, field))
  return missing.length === 0 ? value : freeze({ ...value, ...Object.fromEntries(missing.map((field) => [field, source[field]])) }, true)
}

/** The same for the bytes of a codec. Null unless both are the JSON of a record. */
export const withEncodedFields = (data: Uint8Array, source: Uint8Array, fields: ReadonlyArray<string>): Uint8Array | null => {
  const value = jsonIn(data)
  const from = jsonIn(source)
  if (!isRecord(value) || !isRecord(from)) return null
  const completed = withFields(value, from, fields)
  return completed === value ? data : encodeUtf8(JSON.stringify(completed))
}

/** The value in the bytes of a codec. Undefined unless they are JSON. */
export const jsonIn = (data: Uint8Array): unknown => {
  try {
    return parseJson(decodeUtf8(data))
  } catch {
    return undefined
  }
}
