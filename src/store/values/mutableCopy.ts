import { copyOfBytes } from './json.js'
import { isBytes } from './plain.js'

/** A deep copy of a value that can be replicated. No part of it is frozen, or a draft. */
export const mutableCopy = <T>(value: T): T => {
  if (typeof value !== 'object' || value === null) return value
  if (isBytes(value)) return copyOfBytes(value) as T
  if (Array.isArray(value)) return value.map(mutableCopy) as T
  const copy = { ...value } as Record<string, unknown>
  for (const key of Object.keys(copy)) copy[key] = mutableCopy(copy[key])
  return (Object.getPrototypeOf(value) === null ? Object.setPrototypeOf(copy, null) : copy) as T
}
