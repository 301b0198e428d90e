import { isDraft, isDraftable } from 'immer'
import { currentOf } from '../../../values/current.js'
import { isRecord } from '../../../values/state.js'

/** The value with the current value of each draft in it, so that the engine can clone it. */
export const withoutDrafts = (value: unknown): unknown => {
  if (typeof value !== 'object' || value === null || !isDraftable(value)) return value
  if (isDraft(value)) return currentOf(value)
  if (Array.isArray(value)) return value.map(withoutDrafts)
  return isRecord(value) ? Object.fromEntries(Object.entries(value).map(([key, part]) => [key, withoutDrafts(part)])) : value
}
