import { isDraft, original } from 'immer'
import { wholeDraft } from '../../../values/current.js'
import { isKnown } from '../../../values/measure.js'
import { isBytes } from '../../../values/plain.js'
import { areSameBytes } from '../../../platform.js'
import { copyOfBytes } from '../../../values/bytes.js'
import { isRecord } from '../../../values/state.js'

/*
 * Immer makes no draft of bytes, and they cannot be frozen. A reducer that wrote to those of a state would change it
 * outside of the log. So it gets a copy of the bytes that it reads, and the draft gets that copy if it was changed.
 */

type MutableRecord = Record<PropertyKey, unknown>

/** Runs a recipe on a draft that may have bytes, or on a slice that is bytes. Returns what the recipe returns. */
export const withOwnBytes = (draft: unknown, recipe: (draft: unknown) => unknown): unknown => {
  /** What the reducer gets for a draft or for bytes, and the way back. */
  const wrappers = new Map<unknown, unknown>()
  const originals = new Map<unknown, unknown>()
  /** The places at which the reducer has read or written bytes of the state. */
  const places: Array<readonly [parent: MutableRecord, key: PropertyKey]> = []
  let isRunning = true
  let backups = null as Backups | null
  const isOfState = (value: unknown): value is Uint8Array => isBytes(value) && isKnown(value)
  const handler: ProxyHandler<MutableRecord> = {
    get: (parent, key) => {
      // Immer's `current` and `original` come this way, and give the reducer the bytes of the state itself.
      if (key === wholeDraft && isRunning) backups ??= backupsOf(original(draft))
      const value = parent[key]
      if (isOfState(value)) places.push([parent, key])
      return wrap(value)
    },
    set: (parent, key, given: unknown) => {
      const value = originals.get(given) ?? given
      if (isOfState(value)) places.push([parent, key])
      return Reflect.set(parent, key, value)
    },
  }
  const wrap = (value: unknown): unknown => {
    if (!isOfState(value) && !isDraft(value)) return value
    if (!wrappers.has(value)) {
      wrappers.set(value, isBytes(value) ? copyOfBytes(value) : new Proxy(value as MutableRecord, handler))
      originals.set(wrappers.get(value), value)
    }
    return wrappers.get(value)
  }
  /** The copy, if the reducer has changed it. Else the value itself. */
  const latest = (value: unknown): unknown => {
    const copy = isBytes(value) ? (wrappers.get(value) as Uint8Array | undefined) : undefined
    return copy === undefined || areSameBytes(copy, value as Uint8Array) ? value : copy
  }

  let given: unknown
  let wasWritten: boolean
  try {
    given = recipe(wrap(draft))
  } finally {
    isRunning = false
    wasWritten = restoreBackups(backups ?? new Map())
  }
  if (wasWritten) throw new Error('The reducer wrote into bytes of `current` or `original`: write into those of the draft.')
  const returned = originals.get(given) ?? given
  if (isBytes(draft)) return latest(returned ?? draft)
  // A recipe that returns another slice has left its draft behind.
  const isLeft = returned !== undefined && returned !== draft
  const results = new Map([...wrappers.keys()].filter(isBytes).map((bytes) => [bytes as unknown, latest(bytes)]))
  for (const [parent, key] of places) {
    const result = results.get(parent[key]) ?? parent[key]
    if (result !== parent[key] && !(isLeft && parent === draft)) parent[key] = result
  }
  return latest(returned)
}

/** The bytes of a slice, each with a copy. */
type Backups = ReadonlyMap<Uint8Array, Uint8Array>

const backupsOf = (slice: unknown): Backups => {
  const backups = new Map<Uint8Array, Uint8Array>()
  for (const open = [slice]; open.length > 0;) {
    const value = open.pop()
    if (isBytes(value)) backups.set(value, copyOfBytes(value))
    else if (isRecord(value) || Array.isArray(value)) for (const part of Object.values(value)) open.push(part)
  }
  return backups
}

/** Puts the copies back. True if any bytes had changed. */
const restoreBackups = (backups: Backups): boolean => {
  const changed = [...backups].filter(([bytes, copy]) => !areSameBytes(bytes, copy))
  for (const [bytes, copy] of changed) bytes.set(copy)
  return changed.length > 0
}
