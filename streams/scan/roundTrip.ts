import { identity } from 'rxjs'
import { hasSameItems } from '../../src/hasSameItems.js'
import { classOf, isBytes, kindOf } from '../../src/options/kind.js'
import { isSameTemporal, isTemporal, temporalAdvice } from '../../src/options/temporal.js'
import { areSameBytes } from '../../src/platform.js'
import { type Code, InvalidState } from '../../src/scan/code.js'
import { isObject, partAt } from '../../src/records.js'
import { changedPartsOf } from '../../src/scan/sharing.js'
import { describeThrown } from '../base/text/thrown.js'
import type { Codec } from '../wire/codec.js'

/*
 * One server reduces a state, and another reads it from a snapshot. They stay equal only if the codec gives that state
 * back. So each new state is checked, and made what a snapshot would give.
 */

/**
 * Returns a state as its codec gives it back. `previous` has passed this before. Throws if a part would be lost.
 * `isUnlogged`: each server runs this command, and it must end as in former releases.
 */
export type RoundTrip = <S>(state: S, previous?: S, isUnlogged?: boolean) => S

type Path = Array<string | number>
type Fields = Readonly<Record<string | number, unknown>>

/** The depth at which the stack overflows differs between machines. This limit is the same on all. */
export const maxDepth = 256

/** By name, since a value may come from another realm. */
const constructorOf = (value: object): string | undefined => (Object.getPrototypeOf(value) as object | null)?.constructor?.name

/** True for what a literal makes, in any realm. `Object.assign` with a field `__proto__` gives another prototype. */
const isLiteral = (value: object): boolean => {
  const prototype = Object.getPrototypeOf(value) as object | null
  return Array.isArray(value) || (prototype !== null && Object.getPrototypeOf(prototype) === null)
}

const describe = (value: unknown): string => {
  if (typeof value === 'number') return String(value)
  return isObject(value) ? `an instance of ${constructorOf(value) ?? 'Object'}` : kindOf(value)
}

const printPath = (path: Path): string => `state${path.map((key) => (typeof key === 'number' ? `[${key}]` : `.${key}`)).join('')}`

const checkDepth = (path: Path): void => {
  if (path.length > maxDepth) throw new InvalidState(`The state has a cycle, or more than ${maxDepth} levels: refer to objects by an id.`)
}

/** For JSON. It visits only what has changed, and leaves out the fields that are `undefined`. */
export const throughJson: RoundTrip = (state, previous) => toJsonValue(state, previous, []) as typeof state

const toJsonValue = (value: unknown, previous: unknown, path: Path): unknown => {
  if (value === 0) return 0 // A delta cannot tell -0 from 0.
  if (value === null || typeof value === 'string' || typeof value === 'boolean' || Number.isFinite(value)) return value
  if (!isObject(value) || !['Object', 'Array'].includes(constructorOf(value) ?? 'Object'))
    throw new InvalidState(
      `${printPath(path)} is ${describe(value)}${temporalAdvice(value)}, which JSON does not give back: convert it, or give scanMachine a codec.`,
    )
  checkDepth(path)
  const isArray = Array.isArray(value)
  if (isArray && Object.values(value).length > value.length)
    throw new InvalidState(`${printPath(path)} is an array with the key ${Object.keys(value).at(-1)!}, which JSON loses: check the index.`)
  const before = isObject(previous) ? previous : {}
  const replaced = new Map<string | number, unknown>()
  for (const key of changedPartsOf(value, before)) {
    const part = value[key]
    if (part === undefined && !isArray) replaced.set(key, undefined)
    else if (!Object.is(part, before[key]) || !Object.hasOwn(before, key)) {
      const restored = toJsonValue(part, before[key], [...path, key])
      // A getter could give another value later, or throw.
      if (!Object.is(restored, part) || Reflect.getOwnPropertyDescriptor(value, key)?.get !== undefined) replaced.set(key, restored)
    }
  }
  if (replaced.size === 0 && isLiteral(value)) return value
  if (isArray) return value.map((part: unknown, i) => replaced.get(i) ?? part)
  return Object.fromEntries(definedFields(value).map(([key, part]) => [key, replaced.get(key) ?? part]))
}

const definedFields = (value: Fields): Array<[string, unknown]> => Object.entries(value).filter(([, part]) => part !== undefined)

/** For any codec. It encodes and decodes the whole state. */
export const throughCodec =
  (codec: Codec<unknown, never>): RoundTrip =>
  (state, _, isUnlogged = false) => {
    const restored = unlessRefused(() => codec.decode(codec.encode(state as never)))
    // Where it can, the state itself stays, so that its unchanged parts keep their identity.
    return compare(state, restored, [], { needsOrder: isUnlogged }) === 'identical' ? state : (restored as typeof state)
  }

/** Runs the codec. Whatever it throws becomes an `InvalidState`. */
export const unlessRefused = <T>(run: () => T): T => {
  try {
    return run()
  } catch (cause) {
    throw new InvalidState(`The codec of scanMachine refuses the state: ${describeThrown(cause)}`, { cause })
  }
}

/** Throws if the codec has changed a value. It may have added or stripped fields. */
export const checkValues = (state: unknown, restored: unknown): void => void compare(state, restored, [], { onlyCommonFields: true })

export const compareValues: Code['compare'] = (a, b) => {
  try {
    return compare(a, b, [])
  } catch {
    return 'different'
  }
}

interface Rules {
  /** True if either side may have further fields. */
  readonly onlyCommonFields?: boolean
  /** True if the order of a `Set` or a `Map` counts. */
  readonly needsOrder?: boolean
}

type Likeness = 'identical' | 'equivalent'

/**
 * Equivalent values differ in the order of their fields, in the order of a `Set` or a `Map`, in fields that are
 * `undefined`, or in the units of a `Duration`. Throws if more differs.
 */
export const compare = (value: unknown, restored: unknown, path: Path, rules: Rules = {}): Likeness => {
  if (Object.is(value, restored)) return 'identical'
  if (value === restored) return 'equivalent'
  if (!isObject(value) || !isObject(restored) || describe(value) !== describe(restored)) throw otherValue(value, restored, path)
  checkDepth(path)
  if (isBytes(value) && isBytes(restored) && areSameBytes(value, restored)) return 'identical'
  if (!isLiteral(value) && isTemporal(value) && isTemporal(restored)) return compareTemporal(value, restored, path)
  if (['Map', 'Set'].includes(classOf(value))) return compareItems(value, restored, path, rules)
  if (typeof value['toJSON'] !== 'function') return compareFields(value, restored, path, rules)
  // Its class may hide its contents.
  if (JSON.stringify(value) !== JSON.stringify(restored)) throw otherValue(value, restored, path)
  return isLiteral(value) === isLiteral(restored) ? 'identical' : 'equivalent'
}

const otherValue = (value: unknown, restored: unknown, path: Path): InvalidState =>
  new InvalidState(
    `${printPath(path)} is ${describe(value)}, but the codec gives back another value (${describe(restored)}): change the reducer or the codec.`,
  )

const compareFields = (ours: Fields, theirs: Fields, path: Path, rules: Rules): Likeness => {
  const ourKeys = Object.keys(ours)
  const theirKeys = Object.keys(theirs)
  const hasSameKeys = hasSameItems(ourKeys, theirKeys)
  const keys = hasSameKeys ? ourKeys : [...new Set([...ourKeys, ...theirKeys])]
  const isCommon = (key: string): boolean => partAt(ours, key) !== undefined && partAt(theirs, key) !== undefined
  const compared = rules.onlyCommonFields === true && !Array.isArray(ours) ? keys.filter(isCommon) : keys
  const parts = compared.map((key) => compare(partAt(ours, key), partAt(theirs, key), [...path, key], rules))
  return hasSameKeys && isLiteral(ours) === isLiteral(theirs) && !parts.includes('equivalent') ? 'identical' : 'equivalent'
}

/** A codec may sort a `Set` or a `Map`, as those of io-ts-types do. The state then takes that order. */
const compareItems = (value: object, restored: object, path: Path, rules: Rules): Likeness => {
  const [ours, theirs] = [value, restored].map((collection) => [...(collection as Iterable<unknown>)]) as [unknown[], unknown[]]
  try {
    return compare(ours, theirs, path, rules)
  } catch (thrown) {
    if (rules.needsOrder === true) throw thrown
    const keyOf = classOf(value) === 'Map' ? (entry: unknown) => partAt(entry, 0) : identity
    compare(sortedBy(ours, keyOf), sortedBy(theirs, keyOf), path, rules)
    return 'equivalent'
  }
}

const sortedBy = (items: ReadonlyArray<unknown>, keyOf: (item: unknown) => unknown): ReadonlyArray<unknown> =>
  items
    .map((item) => ({ item, text: sortingText(keyOf(item), 0) }))
    .sort((a, b) => Number(a.text > b.text) - Number(a.text < b.text))
    .map(({ item }) => item)

/** Equivalent values have the same text. It only brings them to the same place, where they are compared. */
const sortingText = (value: unknown, depth: number): string => {
  if (!isObject(value)) return `${typeof value} ${String(value)}`
  if (depth === maxSortedDepth) return ''
  if (typeof value['toJSON'] === 'function') return JSON.stringify(value)
  const parts = ['Map', 'Set'].includes(classOf(value))
    ? Array.from(value as Fields & Iterable<unknown>, (item) => sortingText(item, depth + 1))
    : definedFields(value).map(([key, part]) => `${key} ${sortingText(part, depth + 1)}`)
  return `(${parts.sort().join()})`
}

/** A cycle ends here. */
const maxSortedDepth = 8

const compareTemporal = (value: { toJSON(): string }, restored: { toJSON(): string }, path: Path): Likeness => {
  if (value.toJSON() === restored.toJSON()) return isSameTemporal(value, restored) ? 'identical' : 'equivalent'
  throw new InvalidState(
    `${printPath(path)} is ${kindOf(value)}, but the codec gives back another one: let the codec store its toString(). If it stores epochMilliseconds, round it to milliseconds in the reducer, because Temporal.Now has nanoseconds.`,
  )
}
