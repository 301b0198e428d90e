import { hasPlainPrototype } from '../options/kind.js'
import { temporalAdvice } from '../options/temporal.js'

/* Which values can be replicated: JSON values and bytes. */

/** A part of a value that a store cannot replicate, and its path. */
export interface Flaw {
  readonly path: string
  readonly what: string
}

/** A deeper value may contain itself. JSON would never end. */
export const maxDepth = 100

export const tooDeep = `nested deeper than ${maxDepth} levels, or contains itself`
export const misplacedTable = 'a table, which can only be a slice, or a field of one, in `initial` or after a migration'

export const describeFlaw = ({ path, what }: Flaw): string => `${path} is ${what}: only JSON values and Uint8Arrays can be replicated`

/**
 * The first part of `value` that is neither JSON nor a `Uint8Array`; null if there is none. A copy of such a part would
 * be another value, so a restored server would differ from the others. With `asJson`, a field that is `undefined` and
 * -0 are none: the caller takes the value's JSON, in which they are absent and 0. Under a former format each replica
 * stores the message, so its wording stays, and `advises` is false.
 */
export const findFlaw = (value: unknown, path: string, asJson = false, advises = true): Flaw | null => {
  const flaw = flawBelow(value, 0, asJson, advises)
  return flaw && { ...flaw, path: path + flaw.path }
}

/** The path is made on the way back, since most values have no flaw. */
const flawBelow = (value: unknown, depth: number, asJson: boolean, advises: boolean): Flaw | null => {
  const what = asJson && value === 0 ? null : whatIsUnfit(value, depth, advises)
  if (what !== null) return { path: '', what }
  if (typeof value !== 'object' || value === null || isBytes(value)) return null
  for (const key of Array.isArray(value) ? value.keys() : ownKeysOf(value)) {
    const unfit = whatIsUnfitKey(key)
    if (unfit !== null) return { path: '', what: unfit }
    const part: unknown = Reflect.get(value, key)
    const flaw = asJson && part === undefined && typeof key === 'string' ? null : flawBelow(part, depth + 1, asJson, advises)
    if (flaw !== null) return { ...flaw, path: stepOf(key as string | number) + flaw.path }
  }
  return Array.isArray(value) && hasNames(value) ? { path: '', what: arrayWithNames } : null
}

/** The same as `Reflect.ownKeys`, for which the engine builds a hash table each time. */
const ownKeysOf = (value: object): ReadonlyArray<PropertyKey> =>
  Object.getOwnPropertySymbols(value).length === 0 ? Object.getOwnPropertyNames(value) : Reflect.ownKeys(value)

/** What a value is, if it cannot be replicated whatever its parts are. Else null. */
export const whatIsUnfit = (value: unknown, depth: number, advises: boolean): string | null => {
  if (value === null || typeof value === 'string' || typeof value === 'boolean') return null
  if (Object.is(value, -0)) return '-0'
  if (typeof value === 'number') return Number.isFinite(value) ? null : String(value)
  if (typeof value !== 'object') return typeof value === 'undefined' ? 'undefined' : `a ${typeof value}`
  if (isBytes(value)) return null
  if (depth >= maxDepth) return tooDeep
  if (Array.isArray(value) || hasPlainPrototype(value)) return null
  const tag: unknown = Reflect.get(value, Symbol.toStringTag)
  if (tag === 'Table') return misplacedTable
  if (tag === 'Selection') return 'a selection of rows, and no list of them'
  return `an object of the class ${(Object.getPrototypeOf(value) as object).constructor.name}${advises ? temporalAdvice(value) : ''}`
}

/** The same for an object that has this key. */
export const whatIsUnfitKey = (key: PropertyKey): string | null => {
  if (typeof key === 'symbol') return 'an object with a symbol as a key'
  return key === '__proto__' ? 'an object with the key __proto__' : null
}

export const arrayWithNames = 'an array that has names'

/** For an array without holes. */
export const hasNames = (array: ReadonlyArray<unknown>): boolean => Object.values(array).length !== array.length

export const stepOf = (key: string | number): string => (typeof key === 'number' ? `[${key}]` : `.${key}`)

/** True for a `Uint8Array`, also one of another window or process. */
export const isBytes = (value: unknown): value is Uint8Array =>
  ArrayBuffer.isView(value) && Object.prototype.toString.call(value) === '[object Uint8Array]'

/** The fewest characters that the JSON of a value has. It stops counting beyond `enough`. NaN: it is too deep. */
export const minJsonLength = (value: unknown, enough: number, depth = 0): number => {
  if (typeof value === 'string' || isBytes(value)) return value.length
  if (typeof value !== 'object' || value === null) return 1
  if (depth >= maxDepth) return NaN
  let length = 0
  for (const key of Array.isArray(value) ? value.keys() : Object.keys(value)) {
    const part: unknown = Reflect.get(value, key)
    if (part !== undefined) length += 1 + (typeof key === 'string' ? key.length : 0) + minJsonLength(part, enough - length, depth + 1)
    else if (typeof key === 'number') break // A list with holes is refused, however long it is.
    if (length > enough || Number.isNaN(length)) break
  }
  return length
}
