import type { Patch } from 'immer'
import { applyPatches } from '../../../values/applyPatches.js'
import { stateToJson } from '../../../values/json.js'
import { isRecord, type State } from '../../../values/state.js'

/** Structural sharing: a copy of `next` that takes its equal parts from `former`, also the items that have moved. */
export const shareParts = <T>(next: T, former: unknown): T => {
  if (!hasParts(next) || !hasParts(former)) return next
  const known = new Map(Object.values(former).map((part) => [stateToJson(part), part]))
  const patches = Object.entries(next).map(([key, part]): Patch => ({
    op: 'replace',
    path: [key],
    value: known.get(stateToJson(part)) ?? shareParts(part, former[key]),
  }))
  return applyPatches(next, patches)
}

const hasParts = (value: unknown): value is State => Array.isArray(value) || isRecord(value)
