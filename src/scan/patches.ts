import type { Patch } from 'immer'
import { diff } from '../store/values/diff.js'
import type { Code } from './code.js'
import { partAt } from './fields.js'
import { isShortJson } from './shortJson.js'

/** A diff would see no change inside a `Map` or a `Date`, so a reader gets such a state as one patch of the root. */
export const patchesBetween = <S>({ isJson }: Pick<Code<S>, 'isJson'>, previous: S, state: S): ReadonlyArray<Patch> => {
  if (Object.is(previous, state)) return []
  const canDiff = isJson || (isShortJson(previous, Infinity) && isShortJson(state, Infinity))
  return canDiff ? forImmer(diff(previous, state, []), state) : [{ op: 'replace', path: [], value: state }]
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
