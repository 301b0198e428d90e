import { classOf } from '../options/kind.js'
import type { State } from '../values/state.js'
import { fieldsOf, isPlainRecord, lacks, partAt } from '../records.js'
import type { Layout } from './layout.js'
import { type Change, mapPairs, without } from '../pairs.js'

/*
 * A schema checks the fields that it knows, and removes none. In the leader's state, an object carries each stored
 * field that the codec does not know under a symbol. immer and a spread copy symbols, so those fields move with their
 * row, and merge as other fields do. No reader gets that state.
 *
 *   stored   { name: 'ann', phone: '555' }
 *   state    { name: 'ann', [symbol of phone]: its carrier }
 */

interface Field {
  /** Its place among the stored fields of its object. */
  readonly at: number
  readonly key: string
  readonly value: unknown
}

/**
 * A function stands for each field. A deep copy, such as that of lodash, takes a function along as it is. immer makes
 * no draft of it, and a log line shows no contents.
 */
const fieldsOfCarriers = new WeakMap<object, Field>()

const carrierOf = (field: Field): object => {
  const carrier = (): void => undefined
  fieldsOfCarriers.set(carrier, field)
  return carrier
}

const carriedBy = (value: unknown): ReadonlyArray<Field & { readonly symbol: symbol }> =>
  (typeof value === 'object' && value !== null ? Object.getOwnPropertySymbols(value) : []).flatMap((symbol) => {
    const field = fieldsOfCarriers.get(Reflect.get(value as object, symbol) as object)
    return field === undefined ? [] : { ...field, symbol }
  })

/** The symbol of each key, for one check of a state. */
export type Symbols = Map<string, symbol>

/** `state` carries the fields of `stored` that `written` lacks, where all three have the same form. */
export const carryingUnknown = <S>(state: S, written: unknown, stored: unknown, symbols: Symbols): S => {
  const symbolOf = (key: string): symbol => symbols.get(key) ?? symbols.set(key, Symbol('unknown field')).get(key)!
  const mark: Change = (own, whole) => {
    const fields = Object.entries(whole).flatMap(([key, value], at) => (lacks(own, key) ? { at, key, value } : []))
    return fields.length === 0 ? own : { ...own, ...Object.fromEntries(fields.map((field) => [symbolOf(field.key), carrierOf(field)])) }
  }
  return mapPairs(state, mapPairs(written, stored, mark, agree), (own, marked) => carryingLike(own, marked), agree) as S
}

/** A codec may sort its rows. A field must not get to the wrong one, so two rows must agree in their plain values. */
const agree = (a: unknown, b: unknown): boolean =>
  typeof a === 'object' ? fieldsOf(a).every((key) => agree(partAt(a, key), partAt(b, key))) : typeof a !== typeof b || a === b

/** The object also carries what `source` itself carries, or only the fields with these keys. */
export const carryingLike = <T>(value: T, source: unknown, keys?: ReadonlyArray<string>): T => {
  if (!isPlainRecord(value)) return value
  const added = carriedBy(source).filter(({ key, symbol }) => !(symbol in value) && keys?.includes(key) !== false)
  return added.length === 0
    ? value
    : { ...value, ...Object.fromEntries(added.map(({ symbol }) => [symbol, Reflect.get(source as object, symbol)])) }
}

/** The same for each object in a copy of `source`. */
export const allCarryingLike = <T>(copy: T, source: unknown): T => mapPairs(copy, source, (own, other) => carryingLike(own, other)) as T

/** A field that a command has set replaces the carried one for good. */
export const withoutReplaced = <S>(state: S, written: unknown): S =>
  mapPairs(state, written, (own, json) =>
    without(
      own,
      carriedBy(own).flatMap(({ key, symbol }) => (lacks(json, key) ? [] : symbol)),
    ),
  ) as S

/**
 * The JSON that the codec has written for a state, with the fields that this state carries at their former places.
 * `isComplete` is false if one has found no place, as inside a `Map`.
 */
export const withCarried = (written: unknown, state: unknown): { readonly json: unknown; readonly isComplete: boolean } => {
  let placed = 0
  const place = (own: State, row: State): State => {
    const fields = [...carriedBy(row)].sort((a, b) => a.at - b.at)
    if (fields.length === 0) return own
    const entries = Object.entries(own)
    for (const { at, key, value } of fields) entries.splice(at, 0, [key, value])
    placed += fields.length
    return Object.fromEntries(entries)
  }
  const json = mapPairs(written, state, place, agree)
  return { json, isComplete: placed === countCarried(state) }
}

const countCarried = (value: unknown): number => {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return 0
  const parts: ReadonlyArray<unknown> = ['Map', 'Set'].includes(classOf(value)) ? [...(value as Iterable<unknown>)] : Object.values(value)
  return parts.reduce<number>((count, part) => count + countCarried(part), carriedBy(value).length)
}

/** True if the state carries this top-level field. */
export const carriesField = (state: unknown, field: string): boolean => carriedBy(state).some(({ key }) => key === field)

/** True if a collection carries a whole row. A partial state would lose that row. */
export const carriesRow = (layout: Layout, value: unknown): boolean => {
  if (layout === null || typeof value !== 'object' || value === null) return false
  if ('fields' in layout) return [...layout.fields].some(([key, inner]) => carriesRow(inner, partAt(value, key)))
  return carriedBy(value).length > 0 || Object.values(value).some((row) => carriesRow(layout.rows, row))
}
