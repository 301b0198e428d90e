import { copyOfBytes, hasMetBytes } from './bytes.js'
import { isBytes } from './plain.js'
import { copyOf, isRecord } from './state.js'

/*
 * Bytes cannot be frozen, and a write to those of a state would change it outside of the log. So a reader gets a twin
 * of each object that has bytes inside. In a twin, a field with bytes is a getter that returns a copy.
 */

/** Each frozen object that was searched, with its twin. An object without bytes stands for itself. */
const twins = new WeakMap<object, object>()
const originals = new WeakMap<object, object>()

/** Only the state of an older release can be deeper. */
const maxLevels = 1_000

/** The value as a program may have it. The same frozen object always gives the same twin. */
export const forReaders = <T>(value: T): T => {
  if (isBytes(value)) return copyOfBytes(value) as T
  return hasMetBytes() ? (twinOf(value, maxLevels) as T) : value
}

/** The way back from a twin. Any other value stays as it is. */
export const originalOf = <T>(value: T): T => (originals.get(value as object) ?? value) as T

const twinOf = (value: unknown, levels: number): unknown => {
  if (typeof value !== 'object' || value === null || levels === 0) return value
  const known = twins.get(value)
  if (known !== undefined) return known
  const twin = Array.isArray(value) || isRecord(value) ? withGetters(value, levels) : value
  if (Object.isFrozen(value)) twins.set(value, twin)
  return twin
}

const withGetters = (value: object, levels: number): object => {
  let twin: object | undefined
  for (const key of Array.isArray(value) ? value.keys() : Object.keys(value)) {
    const part: unknown = Reflect.get(value, key)
    const inner = isBytes(part) ? undefined : twinOf(part, levels - 1)
    if (inner === part) continue
    twin ??= Array.isArray(value) ? [...(value as unknown[])] : copyOf(value as Record<string, unknown>)
    Object.defineProperty(twin, key, isBytes(part) ? { get: () => copyOfBytes(part) } : { value: inner })
  }
  if (twin === undefined) return value
  twins.set(twin, twin)
  originals.set(twin, value)
  return Object.freeze(twin)
}
