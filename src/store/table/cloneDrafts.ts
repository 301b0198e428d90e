import { isDraft, isDraftable } from 'immer'
import { withCloneInput } from '../../platform.js'
import { currentOf } from '../values/current.js'
import { isRecord } from '../values/state.js'

/** Runs a reducer whose `structuredClone` takes drafts. The engine refuses every proxy, and offers no hook for one. */
export const withCloneOfDrafts = <T>(run: () => T): T => withCloneInput(withoutDrafts, run)

const withoutDrafts = (value: unknown): unknown => {
  if (typeof value !== 'object' || value === null || !isDraftable(value)) return value
  if (isDraft(value)) return currentOf(value)
  if (Array.isArray(value)) return value.map(withoutDrafts)
  return isRecord(value) ? Object.fromEntries(Object.entries(value).map(([key, part]) => [key, withoutDrafts(part)])) : value
}
