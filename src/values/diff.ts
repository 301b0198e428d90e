import type { Patch } from 'immer'
import { knownKeyChanges } from './changedParts.js'
import { isBytes, minJsonLength } from './plain.js'
import { type Gap, gapsBetween } from './gaps.js'
import { type AnyTable, internals, isTable } from './tableInternals.js'
import { stateToJson } from './json.js'

export type AnyRecord = Readonly<Record<string, unknown>>

export const shapeOf = (value: unknown): 'array' | 'object' | 'table' | 'leaf' => {
  if (typeof value !== 'object' || value === null || isBytes(value)) return 'leaf'
  if (Array.isArray(value)) return 'array'
  return isTable(value) ? 'table' : 'object'
}

/** Up to this many patches are always kept. More may cost more than replacing their parent. */
const fewPatches = 8

/**
 * The patches that make exactly `after` of `before`, with the order of its keys. They have immer's form, so pages of
 * every release apply them. Unlike immer's own, they remove or insert an item of a list without naming those behind it.
 * `undefined` stands for a key that is absent. `gapsOf` decides which items of two lists belong together.
 */
export const diff = (before: unknown, after: unknown, path: Patch['path'], gapsOf = gapsBetween): ReadonlyArray<Patch> => {
  if (before === after) return []
  if (after === undefined) return [{ op: 'remove', path }]
  if (before === undefined) return [{ op: 'add', path, value: after }]
  const replaced: ReadonlyArray<Patch> = [{ op: 'replace', path, value: after }]
  const kind = shapeOf(after)
  if (kind !== shapeOf(before) || (kind === 'leaf' && typeof after !== 'object')) return replaced
  if (kind === 'table') return diffTables(before as AnyTable, after as AnyTable, path) ?? replaced
  if (kind === 'object' && (Object.getPrototypeOf(before) === null) !== (Object.getPrototypeOf(after) === null)) return replaced
  // Immer refuses a path that leads through one of these keys.
  if (kind === 'leaf' || path.at(-1) === 'constructor' || path.at(-1) === '__proto__')
    return stateToJson(before) === stateToJson(after) ? [] : replaced
  const patches =
    kind === 'array'
      ? diffArrays(before as unknown[], after as unknown[], path, gapsOf)
      : diffObjects(before as AnyRecord, after as AnyRecord, path, gapsOf)
  if (patches === null) return replaced
  if (patches.length <= fewPatches) return patches
  if (outweigh(patches, after as object)) return replaced
  const own = patches.filter((patch) => patch.path.length === path.length + 1)
  return own.length <= sizeOf(after) && (kind === 'object' || movesOf(own, sizeOf(before)) <= maxMoves) ? patches : replaced
}

/** The characters of a patch as JSON, without its path and its value. */
const patchLength = 36
/** Readers prefer exact patches, so a small saving does not count. */
const minSavedLength = 1_024

/** True if the patches are longer than the value that they make, even without their own values. */
const outweigh = (patches: ReadonlyArray<Patch>, after: object): boolean =>
  isShorter(
    after,
    patches.reduce((sum, { path }) => sum + patchLength + path.join().length, 0),
  )

const isShorter = (after: object, patchesLength: number): boolean => {
  const length = patchesLength - minSavedLength
  if (length <= 0 || Object.values(after).some(isTable)) return false
  return minJsonLength(after, length) < length && stateToJson(after).length < length
}

/** Each item that is added to a list, or removed from it, moves those behind it. This many moves take some 50 ms. */
const maxMoves = 1e8

const movesOf = (patches: ReadonlyArray<Patch>, length: number): number =>
  patches.reduce((moves, { op, path }) => moves + (op === 'replace' ? 0 : Math.max(0, length - Number(path.at(-1)))), 0)

/** Null if the table is shorter than its changes. A changed row is in one leaf of each table. */
const diffTables = (before: AnyTable, after: AnyTable, path: Patch['path']): ReadonlyArray<Patch> | null =>
  after[internals].changesSince(before, 4 * (after.size + fewPatches))?.flatMap((row) => diff(row.before, row.after, [...path, row.key])) ??
  null

const sizeOf = (parts: unknown): number => (Array.isArray(parts) ? parts : Object.keys(parts as AnyRecord)).length

/** Null if too many items differ. Their patches are not made then, because they could fill the heap. */
const diffArrays = (
  before: ReadonlyArray<unknown>,
  after: ReadonlyArray<unknown>,
  path: Patch['path'],
  gapsOf: typeof gapsBetween,
): ReadonlyArray<Patch> | null => {
  const gaps = gapsOf(before, after)
  if (isShorter(after, patchLength * gaps.reduce((count, gap) => count + countSurePatches(gap), 0))) return null
  return gaps.flatMap(({ at, removed, added }) => [
    ...added.flatMap((item, i) => diff(removed[i], item, [...path, at + i], gapsOf)),
    ...removed.slice(added.length).map((): Patch => ({ op: 'remove', path: [...path, at + added.length] })),
  ])
}

/** Two objects may have equal contents, and need no patch. */
const countSurePatches = ({ removed, added }: Gap<unknown>): number =>
  added.reduce<number>(
    (count, item, i) => count + Number(item !== removed[i] && typeof removed[i] !== 'object'),
    Math.max(0, removed.length - added.length),
  )

/**
 * A key is added at the end. So from the first key that is out of the former order on, each is removed and added again.
 */
export const diffObjects = (before: AnyRecord, after: AnyRecord, path: Patch['path'], gapsOf = gapsBetween): ReadonlyArray<Patch> => {
  const known = knownKeyChanges(after, before)
  if (known?.isInOrder === true)
    return [...known.removed, ...known.changed].flatMap((key) => diff(ownAt(before, key), ownAt(after, key), [...path, key], gapsOf))
  const former = Object.keys(before)
  const removed = former.filter((key) => !Object.hasOwn(after, key)).map((key): Patch => ({ op: 'remove', path: [...path, key] }))
  let next = 0
  const keepsPosition = (key: string): boolean => {
    if (former[next] !== key && isInteger(key)) return true
    while (next < former.length && former[next] !== key) next++
    return next++ < former.length
  }
  const changed = Object.keys(after).flatMap((key) => {
    const was = ownAt(before, key)
    if (keepsPosition(key)) return was === after[key] ? [] : diff(was, after[key], [...path, key], gapsOf)
    return [...diff(was, undefined, [...path, key]), ...diff(undefined, after[key], [...path, key])]
  })
  return [...removed, ...changed]
}

const ownAt = (record: AnyRecord, key: string): unknown => (Object.hasOwn(record, key) ? record[key] : undefined)

/** An object sorts such keys by itself. */
const isInteger = (key: string): boolean => /^(0|[1-9]\d{0,9})$/.test(key) && Number(key) < 2 ** 32 - 1
