import type { Patch } from 'immer'
import { isBytes } from '../../src/store/plain.js'
import { copyOfBytes } from './text.js'

/*
 * These functions keep the result of a reducer the same everywhere: on a server that has reduced it, on one that was
 * restored from a snapshot, and in a page that got the patches. `sound` has the parts that a state holds already.
 */

type Parts = Readonly<Record<string, unknown>>

const isNew = (value: unknown, sound: WeakSet<object>): value is Parts => typeof value === 'object' && value !== null && !sound.has(value)

/** Adds the parts of a state to `sound`. So a restored server checks the same parts of the next state as all others. */
export const trust = (state: unknown, sound: WeakSet<object>): void => {
  if (!isNew(state, sound)) return
  sound.add(state)
  if (!isBytes(state)) for (const part of Object.values(state)) trust(part, sound)
}

/**
 * A value without a flaw, as a snapshot would give it back: without getters, hidden properties and prototypes of its
 * own, and with bytes that share no memory. It is frozen, and joins `sound`.
 */
export const asRestored = (value: unknown, sound: WeakSet<object>): unknown => {
  if (!isNew(value, sound)) return value
  const restored = isBytes(value) ? copyOfBytes(value) : Object.freeze(withRestoredParts(value, sound))
  sound.add(restored)
  return restored
}

const withRestoredParts = (value: Parts, sound: WeakSet<object>): object => {
  const keys = Object.keys(value)
  const parts = keys.map((key) => asRestored(value[key], sound))
  const isArray = Array.isArray(value)
  const isOrdinary = isArray
    ? Object.getPrototypeOf(value) === Array.prototype && parts.every((part, i) => part === value[i])
    : Object.getPrototypeOf(value) === Object.prototype &&
      Reflect.ownKeys(value).length === keys.length &&
      keys.every((key, i) => Object.getOwnPropertyDescriptor(value, key)!.value === parts[i])
  return isOrdinary ? value : isArray ? parts : Object.fromEntries(keys.map((key, i) => [key, parts[i]]))
}

/** Immer's patches, and those that a page needs besides to get exactly `next`. */
export const exactPatches = (
  before: unknown,
  next: unknown,
  patches: ReadonlyArray<Patch>,
  sound: WeakSet<object>,
): ReadonlyArray<Patch> => {
  const all = [...patches, ...reorderings(before, next, [], sound)]
  // Immer refuses a path that leads through this key.
  return all.some(({ path }) => path.slice(0, -1).includes('constructor')) ? [{ op: 'replace', path: [], value: next }] : all
}

/** No patch says that a key was deleted and set again, which moves it to the end. So such an object is replaced. */
const reorderings = (before: unknown, next: unknown, path: Patch['path'], sound: WeakSet<object>): ReadonlyArray<Patch> => {
  if (!isNew(next, sound) || isBytes(next) || typeof before !== 'object' || before === null || isBytes(before)) return []
  const former = before as Parts
  const keys = Object.keys(next)
  const isArray = Array.isArray(next)
  if (!isArray && !keepsOrder(former, next, keys)) return [{ op: 'replace', path, value: next }]
  return keys.flatMap((key) =>
    next[key] === former[key] ? [] : reorderings(former[key], next[key], [...path, isArray ? Number(key) : key], sound),
  )
}

/** True if the keys that stay come first, in their former order. Integers are always sorted. */
const keepsOrder = (before: Parts, next: Parts, keys: ReadonlyArray<string>): boolean => {
  const isName = (key: string): boolean => !/^(0|[1-9]\d{0,8})$/.test(key)
  const names = keys.filter(isName)
  return Object.keys(before)
    .filter((key) => Object.hasOwn(next, key) && isName(key))
    .every((key, i) => key === names[i])
}
