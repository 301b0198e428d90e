import { isDeepStrictEqual, types } from 'node:util'
import { isPlainObject } from '../../../../../src/products/store/query/tracking.js'
import type { User } from '../options.js'

/** Two tokens of one user may give different rights, and then must not share a view. Their expiry times are ignored. */
export const hasSameRights = (a: User | null, b: User | null): boolean => {
  if (a === b) return true
  if (a === null || b === null || !showsItsFields(a) || !showsItsFields(b)) return false
  const [ours, theirs] = [a, b].map((user) => ({ ...user, expiresAt: 0 }))
  return isDeepStrictEqual(ours, theirs) && showsAll(ours) && showsAll(theirs)
}

/** `isDeepStrictEqual` sees the contents of these. It sees no private field, and nothing of a `Temporal.Instant`. */
const openClasses = new Set(['Array', 'Map', 'Set', 'Date', 'Uint8Array', 'Buffer'])

const showsItsFields = (value: object): boolean =>
  isPlainObject(value)
    ? Reflect.ownKeys(value).every((key) => Object.prototype.propertyIsEnumerable.call(value, key))
    : openClasses.has((Object.getPrototypeOf(value) as object).constructor.name)

/** False if any part of a value may hide a difference. */
const showsAll = (root: unknown): boolean => {
  const parts = new Set([root]) // It ends a cycle, and its loop also visits what is added.
  for (const part of parts) {
    if (typeof part !== 'object' || part === null) continue
    if (!showsItsFields(part)) return false
    if (types.isMap(part) || types.isSet(part)) for (const item of part) parts.add(item)
    for (const key of Reflect.ownKeys(part)) parts.add(Reflect.get(part, key))
  }
  return true
}
