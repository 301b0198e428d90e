import type { Tables } from './tables.js'

/**
 * A state of the search as numbers: a host for each server, the messages in flight (0: none), the used part of the
 * bounds, and the history.
 */
export type StateNumbers = Int32Array

/** Gives the servers of a state new names, so that states that differ only in the names become equal. */
export class Canonical {
  private readonly renamed: StateNumbers
  private readonly least: StateNumbers

  constructor(
    private readonly tables: Tables,
    private readonly servers: number,
    stride: number,
  ) {
    this.renamed = new Int32Array(stride)
    this.least = new Int32Array(stride)
  }

  /**
   * Puts the hosts of `state` into their canonical order, and returns the permutation that did it. Among the orders
   * that agree with the colors of the hosts, it is the one with the smallest numbers.
   */
  rename(state: StateNumbers): number {
    const { renamed, least, servers, tables } = this
    const { permutations } = tables
    if (permutations.length === 1) return 0
    const end = state.length - 2
    let found: number | null = null
    for (let p = 0; p < permutations.length; p++) {
      const to = permutations[p]!
      if (!this.isOrdered(state, to)) continue
      for (let i = 0; i < servers; i++) renamed[to[i]!] = tables.renamedHost(p, state[i]!)
      for (let i = servers; i < end; i++) renamed[i] = state[i] === 0 ? 0 : tables.renamedMessage(p, state[i]!)
      sort(renamed, servers, end)
      renamed[end] = state[end]!
      renamed[end + 1] = tables.renamedHistory(p, state[end + 1]!)
      if (found === null || isLess(renamed, least)) {
        copy(renamed, least)
        found = p
      }
    }
    copy(least, state)
    return found!
  }

  private isOrdered(state: StateNumbers, to: ReadonlyArray<number>): boolean {
    const { servers, tables } = this
    for (let i = 0; i < servers; i++)
      for (let j = 0; j < servers; j++) if (to[i]! < to[j]! && tables.color(state[i]!) > tables.color(state[j]!)) return false
    return true
  }
}

/** For a few numbers a loop is faster than `set`. */
const copy = (from: StateNumbers, to: StateNumbers): void => {
  for (let i = 0; i < from.length; i++) to[i] = from[i]!
}

const isLess = (a: StateNumbers, b: StateNumbers): boolean => {
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return a[i]! < b[i]!
  return false
}

/** A few numbers in place: insertion costs a tenth of the general sort. */
export const sort = (numbers: Int32Array | number[], start: number, end: number): void => {
  for (let i = start + 1; i < end; i++) {
    const number = numbers[i]!
    let j = i
    for (; j > start && numbers[j - 1]! > number; j--) numbers[j] = numbers[j - 1]!
    numbers[j] = number
  }
}
