import type { Patch } from 'immer'
import { bytesOfBytes } from '../../../values/size.js'
import { isBytes, maxDepth } from '../../../values/plain.js'

/*
 * A footprint estimates the bytes of the heap that something keeps alive. The length of an entry does not tell that:
 * one more letter in a long text makes a new text. No footprint is logged, so a release may change these estimates.
 */

export const minBudget = 1 << 20
export const maxBudget = 32 << 20

/**
 * The footprint that each holder of changes may have: a batch, the entries in flight, those that are applied together,
 * and the history. Each takes one item of any size, so a large change slows the store down, and is not refused.
 */
export const budgetOf = ({ maxStateBytes }: { readonly maxStateBytes: number | null }): number =>
  Math.min(maxBudget, Math.max(minBudget, (maxStateBytes ?? Infinity) / 8))

/** A change, a patch or a changed row, without its values. */
export const itemBytes = 192

const objectBytes = 64
const slotBytes = 8

/** For a value without tables. It allocates nothing, and so counts two bytes for every character. */
export const footprintOfValue = (value: unknown, levels = maxDepth): number => {
  if (typeof value === 'string') return 2 * (slotBytes + value.length)
  if (typeof value !== 'object' || value === null || levels === 0) return 0
  if (isBytes(value)) return bytesOfBytes(value)
  let bytes = objectBytes
  if (Array.isArray(value)) for (const item of value) bytes += slotBytes + footprintOfValue(item, levels - 1)
  else for (const key in value) bytes += footprintOfValue(key) + footprintOfValue(Reflect.get(value, key), levels - 1)
  return bytes
}

export const footprintOfPatches = (patches: ReadonlyArray<Patch>): number => patches.reduce(addPatch, 0)

const addPatch = (sum: number, { value }: Patch): number => sum + itemBytes + footprintOfValue(value)

/** For `reduce`. */
export const addFootprint = (sum: number, { footprint }: { readonly footprint: number }): number => sum + footprint
