import * as shape from '../format/shape.js'

/*
 * A history usually has the id of its cluster as its name. If another cluster may have the same id, the replicas write
 * a branch instead: a history with a random suffix. Any replica may begin one, and all adopt the branch that prevails.
 */

/** It becomes a part of a path, so nothing else is accepted from a file or a peer. */
const Suffix: shape.Shape<string> = { is: (value): value is string => typeof value === 'string' && /^(-[\da-f]{16})?$/.test(value) }

export const Branch = shape.type({
  suffix: Suffix,
  /** The number of times that the cluster has chosen a name. */
  generation: shape.number,
  begunMs: shape.number,
  /** The suffix of the history that the cluster has left at a fork. Null if there was no fork. */
  forkedFrom: shape.nullable(Suffix),
})
export type Branch = shape.TypeOf<typeof Branch>

export const trunk: Branch = { suffix: '', generation: 0, begunMs: 0, forkedFrom: null }

/** `random` has 16 hexadecimal digits. */
export const branchOff = (from: Branch, cause: 'Bootstrap' | 'Fork', random: string, begunMs: number): Branch => ({
  suffix: `-${random}`,
  generation: from.generation + 1,
  begunMs,
  forkedFrom: cause === 'Fork' ? from.suffix : null,
})

/** The earliest branch of a generation prevails, so a replica that finds the same fork later moves no other one. */
export const prevails = (a: Branch, b: Branch): boolean => {
  if (a.generation !== b.generation) return a.generation > b.generation
  return a.begunMs === b.begunMs ? a.suffix < b.suffix : a.begunMs < b.begunMs
}
