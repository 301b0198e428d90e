import { digestOf } from '../../../../../src/values/digest.js'
import { isRecord, type State } from '../../../../../src/values/state.js'
import { stateToJson } from '../../../../../src/values/json.js'

const fingerprints = new WeakMap<State, string>()

/** The same text for equal states. A table gives only its hash. */
export const fingerprintOf = (state: State): string => {
  if (!fingerprints.has(state)) fingerprints.set(state, stateToJson(digestOf(state)))
  return fingerprints.get(state)!
}

export const isEqual = (a: State, b: State): boolean => a === b || fingerprintOf(a) === fingerprintOf(b)

/** A state that a program gets, without the slices and fields that only the `initial` of its code has so far. */
export const loggedPartOf = (shown: State, logged: State): State => {
  if (shown === logged) return shown
  const partOf = (name: string): unknown => {
    const slice = shown[name]
    const loggedSlice = logged[name]
    if (slice === loggedSlice || !isRecord(slice) || !isRecord(loggedSlice)) return slice
    const part = Object.create(Object.getPrototypeOf(slice) as object | null) as object
    return Object.assign(part, Object.fromEntries(Object.keys(loggedSlice).map((field) => [field, slice[field]])))
  }
  return Object.fromEntries(Object.keys(logged).map((name) => [name, partOf(name)]))
}
