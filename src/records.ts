import { isDraftable } from 'immer'
import { classOf } from './options/kind.js'

/* Questions about the fields of any value. They never throw. */

export type PlainRecord = Readonly<Record<string, unknown>>

/** True for an object of any class, and for an array. */
export const isObject = (value: unknown): value is PlainRecord => typeof value === 'object' && value !== null

export const isPlainRecord = (value: unknown): value is PlainRecord => classOf(value) === 'Object' && isDraftable(value)

/** True for what `{}` makes, in any realm. It asks the prototype, because a user's key may be `constructor`. */
export const isObjectLiteral = (value: unknown): value is PlainRecord =>
  isPlainRecord(value) && (Object.getPrototypeOf(value) as object | null)?.constructor?.name === 'Object'

/** An own field or item. Undefined if the value has none with this key. */
export const partAt = (value: unknown, key: string | number): unknown =>
  isObject(value) && Object.hasOwn(value, key) ? Reflect.get(value, key) : undefined

export const fieldsOf = (value: unknown): ReadonlyArray<string> => (isPlainRecord(value) ? Object.keys(value) : [])

export const lacks = (value: unknown, field: string): boolean => isPlainRecord(value) && !Object.hasOwn(value, field)

/** A shallow copy of a record or an array, with the same prototype. */
export const unfrozenCopy = <T extends object>(value: T): T =>
  (Array.isArray(value) ? Object.assign([], value) : Object.setPrototypeOf({ ...value }, Reflect.getPrototypeOf(value))) as T
