import { copyOfBytes } from './bytes.js'
import { isBytes } from './plain.js'
import { copyOf, isRecord } from './state.js'

/** A deep copy of a value that can be replicated. No part is frozen, or a draft. `onText` gets each text and key. */
export const mutableCopy = (value: unknown, onText?: (text: string) => void): unknown => {
  if (typeof value === 'string') onText?.(value)
  if (typeof value !== 'object') return value
  if (isBytes(value)) return copyOfBytes(value)
  if (Array.isArray(value)) return value.map((item) => mutableCopy(item, onText))
  if (!isRecord(value)) return value
  const copy = copyOf(value)
  for (const key of Object.keys(copy)) {
    onText?.(key)
    copy[key] = mutableCopy(copy[key], onText)
  }
  return copy
}
