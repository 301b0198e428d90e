import type { Patch } from 'immer'
import { measureOf } from '../values/measure.js'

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

/** A character may take two bytes. To find out would cost a pass over the text. */
export const footprintOfValue = (value: unknown): number => (typeof value === 'string' ? 2 * value.length : measureOf(value).bytes)

export const footprintOfPatches = (patches: ReadonlyArray<Patch>): number => patches.reduce(addPatch, 0)

const addPatch = (sum: number, { value }: Patch): number => sum + itemBytes + footprintOfValue(value)

/** The footprint of what is parsed from JSON of this length. */
export const footprintOfJson = (length: number): number => 4 * length

/** For `reduce`. */
export const addFootprint = (sum: number, { footprint }: { readonly footprint: number }): number => sum + footprint
