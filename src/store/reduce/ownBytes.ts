import { isDraft } from 'immer'
import { isKnown } from '../values/measure.js'
import { isBytes } from '../values/plain.js'
import { copyOfBytes } from '../values/text.js'

/*
 * Immer makes no draft of bytes, and they cannot be frozen. A reducer that wrote to those of a state would change it
 * outside of the log. So it gets a copy of the bytes that it reads, and the draft gets that copy if it was changed.
 */

type Fields = Record<PropertyKey, unknown>

/** Runs a recipe on a draft that may have bytes, or on a slice that is bytes. Returns what the recipe returns. */
export const withOwnBytes = (draft: unknown, recipe: (draft: unknown) => unknown): unknown => {
  /** What the reducer gets for a draft or for bytes, and the way back. */
  const [shown, hidden] = [new Map<unknown, unknown>(), new Map<unknown, unknown>()]
  /** The places at which the reducer has read or written bytes of the state. */
  const places: Array<readonly [parent: Fields, key: PropertyKey]> = []
  const isOfState = (value: unknown): value is Uint8Array => isBytes(value) && isKnown(value)
  const handler: ProxyHandler<Fields> = {
    get: (parent, key) => {
      const value = parent[key]
      if (isOfState(value)) places.push([parent, key])
      return show(value)
    },
    set: (parent, key, given: unknown) => {
      const value = hidden.get(given) ?? given
      if (isOfState(value)) places.push([parent, key])
      return Reflect.set(parent, key, value)
    },
  }
  const show = (value: unknown): unknown => {
    if (!isOfState(value) && !isDraft(value)) return value
    if (!shown.has(value)) {
      shown.set(value, isBytes(value) ? copyOfBytes(value) : new Proxy(value as Fields, handler))
      hidden.set(shown.get(value), value)
    }
    return shown.get(value)
  }
  /** The copy, if the reducer has changed it. Else the value itself. */
  const latest = (value: unknown): unknown => {
    const copy = isBytes(value) ? (shown.get(value) as Uint8Array | undefined) : undefined
    return copy === undefined || isSame(copy, value as Uint8Array) ? value : copy
  }

  const given = recipe(show(draft))
  const returned = hidden.get(given) ?? given
  if (isBytes(draft)) return latest(returned ?? draft)
  // A recipe that returns another slice has left its draft behind.
  const isLeft = returned !== undefined && returned !== draft
  const results = new Map([...shown.keys()].filter(isBytes).map((bytes) => [bytes as unknown, latest(bytes)]))
  for (const [parent, key] of places) {
    const result = results.get(parent[key]) ?? parent[key]
    if (result !== parent[key] && !(isLeft && parent === draft)) parent[key] = result
  }
  return latest(returned)
}

const isSame = (a: Uint8Array, b: Uint8Array): boolean => {
  let at = 0
  while (at < a.length && a[at] === b[at]) at++
  return at === a.length && at === b.length
}
