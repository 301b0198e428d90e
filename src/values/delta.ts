import type { Patch } from 'immer'
import { type AnyRecord, diff, diffObjects } from './diff.js'
import { applyPatches } from './applyPatches.js'
import { gapsBetween } from './gaps.js'
import { isBytes } from './plain.js'
import type { Leaf } from './matches.js'
import { applySplice, type Splice, spliceOf } from './splice.js'
import type { FormatRules } from './formats.js'

/** The way from one value to another, as the log holds it. It grows with the change, and not with the values. */
export interface Delta {
  readonly patches: ReadonlyArray<Patch>
  /** They follow the patches. */
  readonly splices?: ReadonlyArray<Splice & Pick<Patch, 'path'>>
}

/** A shorter leaf is replaced whole. */
const longLeaf = 256

const isLong = (value: unknown): value is Leaf => (typeof value === 'string' || isBytes(value)) && value.length >= longLeaf

/**
 * The delta between two values without tables, and the same as patches for readers. `keepsRoot` is for two records
 * whose tables were taken out: a reader would get those again if the record were replaced.
 */
export const deltaOf = (
  before: unknown,
  after: unknown,
  rules: FormatRules,
  keepsRoot = false,
  gapsOf = gapsBetween,
): readonly [Delta, ReadonlyArray<Patch>] => {
  const isKept = keepsRoot && (Object.getPrototypeOf(before) === null) === (Object.getPrototypeOf(after) === null)
  const all = isKept ? diffObjects(before as AnyRecord, after as AnyRecord, [], gapsOf) : diff(before, after, [], gapsOf)
  const isOfLongLeaf = (patch: Patch): boolean => patch.op === 'replace' && isLong(patch.value)
  if (!all.some(isOfLongLeaf)) return [{ patches: all }, all]
  // The path of a patch is the place in `after`. So the other patches bring each former leaf to that place.
  const patches = all.filter((patch) => !isOfLongLeaf(patch))
  const leaves = all.filter(isOfLongLeaf)
  const moved = applyPatches(before, patches)
  const splices = leaves.map(({ path, value }) => ({ path, ...spliceOf(valueAt(moved, path), value as Leaf, rules) }))
  return [{ patches, splices }, [...patches, ...leaves]]
}

/** The value after a delta, and the delta as patches for readers. Throws if it does not fit. */
export const applyDelta = (before: unknown, { patches, splices = [] }: Delta): readonly [unknown, ReadonlyArray<Patch>] => {
  const moved = applyPatches(before, patches)
  if (splices.length === 0) return [moved, patches]
  const leaves = splices.map((splice): Patch => ({
    op: 'replace',
    path: splice.path,
    value: applySplice(valueAt(moved, splice.path), splice),
  }))
  return [applyPatches(moved, leaves), [...patches, ...leaves]]
}

export const isEmpty = ({ patches, splices }: Delta): boolean => patches.length === 0 && splices === undefined

const valueAt = (root: unknown, path: Patch['path']): unknown =>
  path.reduce((parent, key): unknown => Reflect.get(parent as object, key), root)
