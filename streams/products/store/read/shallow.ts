import { classOf, hasPlainPrototype } from '../../../../src/options/kind.js'
import { isSameTemporal } from '../../../../src/options/temporal.js'
import { areSameBytes } from '../../../../src/platform.js'
import { originalOf } from '../../../../src/values/forReaders.js'
import { isBytes } from '../../../../src/values/plain.js'
import { hasSameRows } from '../../../../src/values/tableInternals.js'

/**
 * True for two values that are the same, and for two objects, arrays, sets or maps whose parts are the same. Dates are
 * compared by their times, bytes and values of `Temporal` by their contents, and tables and selections by their rows.
 * Two instances of any other class differ.
 *
 * @example
 * shallow({ a: 1 }, { a: 1 }) // true
 * shallow([{}], [{}]) // false: the parts are different objects
 */
export const shallow = (a: unknown, b: unknown): boolean => isSame(a, b) || haveSameParts(originalOf(a), originalOf(b))

/** It takes the originals of twins, so that it need not copy the bytes that they share. */
const haveSameParts = (a: unknown, b: unknown): boolean => {
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null || classOf(a) !== classOf(b)) return false
  const parts = itemsOf(a)
  const others = itemsOf(b)
  if (parts !== null) return parts.length === others!.length && parts.every((part, i) => isSame(part, others![i]))
  // An instance of a class may hide what it has.
  if (!hasPlainPrototype(a) || !hasPlainPrototype(b)) return false
  const keys = Object.keys(a)
  return (
    keys.every((key) => Object.hasOwn(b, key) && isSame(Reflect.get(a, key), Reflect.get(b, key))) && keys.length === Object.keys(b).length
  )
}

const isSame = (a: unknown, b: unknown): boolean =>
  Object.is(originalOf(a), originalOf(b)) ||
  (isBytes(a) && isBytes(b) && areSameBytes(a, b)) ||
  isSameTemporal(a, b) ||
  (typeof a === 'object' && a !== null && hasSameRows in a && (a[hasSameRows] as (other: unknown) => boolean)(b))

/** The parts of a value that has them in an order. Else null. */
const itemsOf = (value: object): ReadonlyArray<unknown> | null => {
  const kind = classOf(value)
  if (kind === 'Array' || kind === 'Set') return Array.from(value as Iterable<unknown>)
  if (kind === 'Map') return [...(value as ReadonlyMap<unknown, unknown>)].flat()
  return kind === 'Date' ? [value.valueOf()] : null
}
