import { either } from 'fp-ts'
import type { Patch } from 'immer'
import { diff } from '../values/diff.js'
import type { Code } from './code.js'
import { comparable } from './comparable.js'
import { partAt } from '../records.js'
import { isStoredAsItIs, type Replica } from './replica.js'
import { quickGaps } from './sharing.js'

/** The change between two states, for readers. Undefined if the codec refuses either. */
export const patchesBetween = ({ isJson }: Pick<Code, 'isJson'>, before: Replica, after: Replica): ReadonlyArray<Patch> | undefined => {
  if (either.isLeft(before.value) || either.isLeft(after.value)) return undefined
  const previous = before.value.right
  const state = after.value.right
  if (Object.is(previous, state)) return []
  if (isJson || (isStoredAsItIs(before) && isStoredAsItIs(after))) return forImmer(diff(previous, state, [], quickGaps), state)
  const patches = diff(comparable(previous), comparable(state), [], quickGaps)
  return forImmer(
    patches.map((patch) => (patch.op === 'remove' ? patch : { ...patch, value: patch.path.reduce(partAt, state) })),
    state,
  )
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
