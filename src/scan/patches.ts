import { either } from 'fp-ts'
import type { Patch } from 'immer'
import { changedKeys, type KeyChanges } from '../values/changedParts.js'
import { diff } from '../values/diff.js'
import type { Code } from './code.js'
import { comparable } from './comparable.js'
import { isObjectLiteral, partAt } from '../records.js'
import { isStoredAsItIs, type Replica } from './replica.js'
import { quickGaps } from './sharing.js'

/** The change between two states, for readers. Undefined if the codec refuses either. */
export const patchesBetween = ({ isJson }: Pick<Code, 'isJson'>, before: Replica, after: Replica): ReadonlyArray<Patch> | undefined => {
  if (either.isLeft(before.value) || either.isLeft(after.value)) return undefined
  const previous = before.value.right
  const state = after.value.right
  if (Object.is(previous, state)) return []
  if (isJson || (isStoredAsItIs(before) && isStoredAsItIs(after))) return forImmer(diff(previous, state, [], quickGaps), state)
  const patches = diffChangedFields(previous, state)
  return forImmer(
    patches.map((patch) => (patch.op === 'remove' ? patch : { ...patch, value: patch.path.reduce(partAt, state) })),
    state,
  )
}

type Pair = readonly [before: unknown, after: unknown]

const diffDecoded = ([before, after]: Pair): ReadonlyArray<Patch> => diff(comparable(before), comparable(after, before), [], quickGaps)

/** The patches of `diffDecoded`, without a conversion of the rows that a command has left alone. */
const diffChangedFields = (previous: unknown, state: unknown): ReadonlyArray<Patch> => {
  const patches: ReadonlyArray<Patch> = diffDecoded(withoutCommonFields([previous, state]))
  // The diff replaces a record that is shorter than its patches. With all of its fields, it may be longer.
  const replacesRecord = ({ op, path, value }: Patch): boolean =>
    op === 'replace' && isObjectLiteral(value) && isObjectLiteral(path.reduce(partAt, previous))
  return patches.some(replacesRecord) ? diffDecoded([previous, state]) : patches
}

/** Two records stay whole if the order of their keys differs, because the patches then name unchanged fields too. */
const withoutCommonFields = ([before, after]: Pair): Pair => {
  if (!isObjectLiteral(before) || !isObjectLiteral(after)) return [before, after]
  const { changed, removed, isInOrder }: KeyChanges = changedKeys(after, before)
  if (!isInOrder) return [before, after]
  const parts = new Map<string, Pair>(
    [...changed, ...removed].map((key) => [key, withoutCommonFields([partAt(before, key), partAt(after, key)])]),
  )
  const fieldsIn = (record: object, side: 0 | 1): unknown =>
    Object.fromEntries([...parts].filter(([key]) => Object.hasOwn(record, key)).map(([key, pair]) => [key, pair[side]]))
  return [fieldsIn(before, 0), fieldsIn(after, 1)]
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
