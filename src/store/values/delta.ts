import type { Patch } from 'immer'
import { type AnyRecord, diff, diffObjects } from './diff.js'
import { applyPatches } from './applyPatches.js'
import { isBytes } from './plain.js'
import { copyOfBytes } from './json.js'
import { isBuffer } from '../../platform.js'

/** The way from one value to another, as the log holds it. It grows with the change, and not with the values. */
export interface Delta {
  readonly patches: ReadonlyArray<Patch>
  /** They follow the patches. */
  readonly splices?: ReadonlyArray<Splice>
}

/**
 * A long text or long bytes, of which only a stretch changes: `value` takes the place of `removed` units from `at` on.
 */
interface Splice {
  readonly path: Patch['path']
  readonly at: number
  readonly removed: number
  readonly value: Leaf
}

type Leaf = string | Uint8Array

/** A shorter leaf is replaced whole. */
const longLeaf = 256

const isLong = (value: unknown): value is Leaf => (typeof value === 'string' || isBytes(value)) && value.length >= longLeaf

/**
 * The delta between two values without tables, and the same as patches for readers. `keepsRoot` is for two records
 * whose tables were taken out: a reader would get those again if the record were replaced.
 */
export const deltaOf = (before: unknown, after: unknown, keepsRoot = false): readonly [Delta, ReadonlyArray<Patch>] => {
  const isKept = keepsRoot && (Object.getPrototypeOf(before) === null) === (Object.getPrototypeOf(after) === null)
  const all = isKept ? diffObjects(before as AnyRecord, after as AnyRecord, []) : diff(before, after, [])
  const isOfLongLeaf = (patch: Patch): boolean => patch.op === 'replace' && isLong(patch.value)
  if (!all.some(isOfLongLeaf)) return [{ patches: all }, all]
  // The path of a patch is the place in `after`. So the other patches bring each former leaf to that place.
  const patches = all.filter((patch) => !isOfLongLeaf(patch))
  const leaves = all.filter(isOfLongLeaf)
  const moved = applyPatches(before, patches)
  const splices = leaves.map(({ path, value }) => spliceOf(path, valueAt(moved, path), value as Leaf))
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

/** What a splice begins with. A value of another kind than the new one counts as empty. */
const leafLike = (kind: Leaf, former: unknown): Leaf => {
  if (typeof kind === 'string') return typeof former === 'string' ? former : ''
  return isBytes(former) ? former : new Uint8Array(0)
}

const spliceOf = (path: Patch['path'], former: unknown, after: Leaf): Splice => {
  const before = leafLike(after, former)
  const shorter = Math.min(before.length, after.length)
  let head = 0
  let tail = 0
  while (head < shorter && before[head] === after[head]) head++
  while (head + tail < shorter && before[before.length - 1 - tail] === after[after.length - 1 - tail]) tail++
  return { path, at: head, removed: before.length - head - tail, value: after.slice(head, after.length - tail) }
}

const applySplice = (former: unknown, { at, removed, value }: Splice): Leaf => {
  const before = leafLike(value, former)
  if (at + removed > before.length) throw new Error('A splice does not fit the state.')
  if (typeof value === 'string') return [before.slice(0, at), value, before.slice(at + removed)].join('')
  const bytes = new Uint8Array(before.length - removed + value.length)
  bytes.set((before as Uint8Array).subarray(0, at))
  bytes.set(value, at)
  bytes.set((before as Uint8Array).subarray(at + removed), at + value.length)
  return isBuffer(value) ? copyOfBytes(bytes, true) : bytes
}
