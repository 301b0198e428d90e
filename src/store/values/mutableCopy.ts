import { copyOfBytes } from './bytes.js'
import { isBytes } from './plain.js'
import { copyOf, isRecord } from './state.js'

/** A deep copy of a value that can be replicated. No part of it is frozen, or a draft. */
export const mutableCopy = (value: unknown): unknown => {
  if (typeof value !== 'object') return value
  if (isBytes(value)) return copyOfBytes(value)
  if (Array.isArray(value)) return value.map(mutableCopy)
  if (!isRecord(value)) return value
  const copy = copyOf(value)
  for (const key of Object.keys(copy)) copy[key] = mutableCopy(copy[key])
  return copy
}
