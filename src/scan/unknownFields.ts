import type { State } from '../store/values/state.js'
import { fieldsOf, isObjectLiteral, isPlainRecord, lacks, partAt } from './fields.js'

/*
 * A schema checks the fields that it knows, and removes none. In the leader's state, each object carries its stored
 * fields that the codec does not know under a symbol. immer and a spread copy it, so those fields move with their row.
 * No reader gets that state.
 *
 *   stored   { name: 'ann', phone: '555' }
 *   state    { name: 'ann', [carried]: phone }
 */

const carried = Symbol('stored fields that the codec does not know')

type Field = readonly [at: number, key: string, value: unknown]

/** A function, because immer would make a draft of an object, and a log line would show it. */
type Carried = () => ReadonlyArray<Field>

const carriedBy = (value: unknown): Carried | undefined => (isPlainRecord(value) ? (Reflect.get(value, carried) as Carried) : undefined)

type Change = (own: State, other: State, depth: number) => State

/**
 * Changes each object of `value` that has an object of `other` at its place. All other parts keep their identity.
 * `areSameRow` may deny that two items at one index belong together.
 */
const mapPairs = (value: unknown, other: unknown, change: Change, areSameRow?: (a: unknown, b: unknown) => boolean): unknown => {
  const visit = (own: unknown, paired: unknown, depth: number): unknown => {
    if (typeof own !== 'object' || own === paired) return own
    if (Array.isArray(own) && Array.isArray(paired) && own.length === paired.length) {
      const items = own.map((item: unknown, i) => (areSameRow?.(item, paired[i]) === false ? item : visit(item, paired[i], depth + 1)))
      return items.every((item, i) => Object.is(item, own[i])) ? own : items
    }
    if (!isObjectLiteral(own) || !isObjectLiteral(paired)) return own
    const parts = Object.keys(own).map((key) => [key, visit(own[key], partAt(paired, key), depth + 1)] as const)
    const isSame = parts.every(([key, part]) => Object.is(part, own[key]))
    return change(isSame ? own : { ...own, ...Object.fromEntries(parts) }, paired, depth)
  }
  return visit(value, other, 0)
}

const missingIn = (part: State, whole: State): ReadonlyArray<string> => Object.keys(whole).filter((key) => lacks(part, key))

const without = (record: State, keys: ReadonlyArray<string>): State =>
  keys.length === 0 ? record : Object.fromEntries(Object.entries(record).filter(([key]) => !keys.includes(key)))

/** `value` without the fields that `output` lacks. */
export const withoutStripped = (value: unknown, output: unknown): unknown =>
  mapPairs(value, output, (own, other) => without(own, missingIn(other, own)))

/** `state` carries the fields of `stored` that `written` lacks, where all three have the same form. */
export const carryingUnknown = <S>(state: S, written: unknown, stored: unknown): S => {
  const mark: Change = (own, whole) => {
    // A record that lost this key would look like an object, whose fields no excerpt has.
    const isUnknown = (key: string): boolean => lacks(own, key) && key !== '__proto__'
    const fields = Object.keys(whole).flatMap((key, at): ReadonlyArray<Field> => (isUnknown(key) ? [[at, key, whole[key]]] : []))
    return fields.length === 0 ? own : { ...own, [carried]: () => fields }
  }
  return mapPairs(state, mapPairs(written, stored, mark, agree), carryingLike, agree) as S
}

/** A codec may sort its rows. A field must not get to the wrong one, so two rows must agree in their plain values. */
const agree = (a: unknown, b: unknown): boolean =>
  fieldsOf(a).every((key) => {
    const [ours, theirs] = [partAt(a, key), partAt(b, key)]
    return typeof ours === 'object' || typeof ours !== typeof theirs || ours === theirs
  })

/** The object carries what `source` itself carries. */
export const carryingLike = <T>(value: T, source: unknown): T => {
  const fields = carriedBy(source)
  return fields === undefined || !isPlainRecord(value) || carriedBy(value) !== undefined ? value : { ...value, [carried]: fields }
}

/** The same for each object in a copy of `source`. */
export const allCarryingLike = <T>(copy: T, source: unknown): T => mapPairs(copy, source, carryingLike) as T

/** The JSON that the codec has written for a state, with the fields that this state carries at their former places. */
export const withCarried = (written: unknown, state: unknown): unknown =>
  mapPairs(written, state, (own, row) => {
    const fields = carriedBy(row)?.().filter(([, key]) => lacks(own, key)) ?? []
    if (fields.length === 0) return own
    const entries = Object.entries(own)
    for (const [at, key, value] of fields) entries.splice(at, 0, [key, value])
    return Object.fromEntries(entries)
  })

/** True if the state carries this top-level field. */
export const carriesField = (state: unknown, field: string): boolean => carriedBy(state)?.().some(([, key]) => key === field) === true

/** Each name costs a run of the codec. Further ones count as unknown, which loses nothing. */
const maxTriedNames = 16

/**
 * `stored` without the fields that the codec converts, as in a rename. A missing field counts as converted if its
 * object has gained something, and if the codec writes something else without it. `rewrite` decodes and encodes, and
 * may throw.
 */
export const withoutConverted = (stored: unknown, written: unknown, rewrite: (json: unknown) => unknown): unknown => {
  const omit = (isOmitted: (name: string) => boolean): unknown =>
    mapPairs(stored, written, (own, other, depth) => {
      const missing = missingIn(other, own)
      return missing.length > 0 && hasGained(own, other)
        ? without(
            own,
            missing.filter((key) => isOmitted(`${depth} ${key}`)),
          )
        : own
    })
  const text = JSON.stringify(written)
  const writesOther = (json: unknown): boolean => {
    try {
      return JSON.stringify(rewrite(json)) !== text
    } catch {
      return true
    }
  }
  const names = new Set<string>()
  const withoutAll = omit((name) => names.add(name).size > 0)
  if (names.size === 0 || !writesOther(withoutAll)) return stored
  const converted = [...names].slice(0, maxTriedNames).filter((name) => writesOther(omit((other) => other === name)))
  // A default may be random, or the time. Then each run writes something else, which proves nothing.
  return writesOther(stored) ? stored : omit((name) => converted.includes(name))
}

const hasGained = (before: unknown, after: unknown): boolean =>
  typeof after === 'object' && after !== null
    ? typeof before !== 'object' || Object.entries(after).some(([key, part]) => hasGained(partAt(before, key), part))
    : before !== after
