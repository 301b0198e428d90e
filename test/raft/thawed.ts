import { types } from 'node:util'
import type { Log } from '../../src/raft/state/log.js'

const partsOf = (value: object, path: string): object =>
  path.endsWith('.log') ? { base: (value as Log).base, configuration: (value as Log).configuration } : value

/** The paths of what is not frozen. The entries of a log are its own, and bytes cannot be frozen. */
export const thawedIn = (value: unknown, path: string): ReadonlyArray<string> => {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return []
  const within = Object.entries(partsOf(value, path)).flatMap(([name, part]) => thawedIn(part, `${path}.${name}`))
  return Object.isFrozen(value) ? within : [path, ...within]
}

/** True if a value has a proxy in it, such as a draft of immer, revoked or not. */
export const hasDraft = (value: unknown): boolean =>
  typeof value === 'object' && value !== null && !ArrayBuffer.isView(value) && (types.isProxy(value) || Object.values(value).some(hasDraft))
