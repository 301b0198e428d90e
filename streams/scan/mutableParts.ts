import { isDraftable } from 'immer'
import { classOf } from '../../src/options/kind.js'
import { isTemporal } from '../../src/options/temporal.js'

/** True for an object that can change, and that immer cannot freeze: a `Date`, bytes, or an instance of a class. */
const isMutable = (value: unknown): boolean => typeof value === 'object' && value !== null && !isDraftable(value) && !isTemporal(value)

/**
 * The state with the mutable parts of a copy. So a reducer may write to them and throw, and the state stays as it is.
 */
export const copyMutableParts = <S>(state: S, copy: () => S): S => (hasMutablePart(state) ? (takeMutableParts(state, copy()) as S) : state)

const isCollection = (value: unknown): value is Iterable<unknown> => ['Map', 'Set'].includes(classOf(value))

/** All those objects in a value. */
export const mutablePartsOf = (value: unknown, found: object[] = []): object[] => {
  if (isMutable(value)) found.push(value as object)
  else if (isDraftable(value)) for (const part of isCollection(value) ? value : Object.values(value as object)) mutablePartsOf(part, found)
  return found
}

const hasMutablePart = (value: unknown): boolean => {
  if (!isDraftable(value)) return isMutable(value)
  return (isCollection(value) ? [...value] : Object.values(value as object)).some(hasMutablePart)
}

/** The other parts keep their identity, and each object keeps the fields that it carries. */
const takeMutableParts = (value: unknown, copy: unknown): unknown => {
  if (!hasMutablePart(value)) return value
  const take = (part: unknown, key: string | number): unknown => takeMutableParts(part, Reflect.get(copy as object, key))
  if (Array.isArray(value)) return value.map(take)
  if (Object.getPrototypeOf(value) !== Object.prototype) return copy
  return { ...(value as object), ...Object.fromEntries(Object.entries(value as object).map(([key, part]) => [key, take(part, key)])) }
}
