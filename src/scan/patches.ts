import { either } from 'fp-ts'
import type { Patch } from 'immer'
import { diff } from '../store/values/diff.js'
import type { Code } from './code.js'
import { partAt } from '../records.js'
import { isStoredAsItIs, type Replica } from './replica.js'
import { quickGaps } from './sharing.js'
import { isShortJson } from './shortJson.js'

/**
 * The change between two states, for readers. Undefined if the codec refuses either. A diff would see no change inside
 * a `Map` or a `Date`, so such a state is one patch of the root.
 */
export const patchesBetween = ({ isJson }: Pick<Code, 'isJson'>, before: Replica, after: Replica): ReadonlyArray<Patch> | undefined => {
  if (either.isLeft(before.value) || either.isLeft(after.value)) return undefined
  const previous = before.value.right
  const state = after.value.right
  if (Object.is(previous, state)) return []
  const canDiff =
    isJson || [before, after].every((replica) => isStoredAsItIs(replica) || isShortJson(either.toUnion(replica.value), Infinity))
  return canDiff ? forImmer(diff(previous, state, [], quickGaps), state) : [{ op: 'replace', path: [], value: state }]
}

/** Immer takes a patch of the field `__proto__` for a change of the prototype. So its object is replaced. */
const forImmer = (patches: ReadonlyArray<Patch>, state: unknown): ReadonlyArray<Patch> => {
  const holders = new Set(patches.flatMap(({ path }) => (path.at(-1) === '__proto__' ? JSON.stringify(path.slice(0, -1)) : [])))
  if (holders.size === 0) return patches
  const replaced = new Set<string>()
  return patches.flatMap((patch): Patch[] => {
    const path = patch.path.map((_, length) => patch.path.slice(0, length)).find((prefix) => holders.has(JSON.stringify(prefix)))
    if (path === undefined) return [patch]
    if (replaced.has(JSON.stringify(path))) return []
    replaced.add(JSON.stringify(path))
    return [{ op: 'replace', path, value: path.reduce(partAt, state) }]
  })
}
