import { concatBytes } from '../bytes.js'
import { isBuffer } from '../platform.js'
import { type FormatRules, supports } from './formats.js'
import { copyOfBytes } from './bytes.js'
import { findMatches, type Leaf } from './matches.js'
import { isBytes } from './plain.js'

/** The change of a long text or of long bytes: `value` takes the place of `removed` units from `at` on. */
export interface Splice {
  readonly at: number
  readonly removed: number
  readonly value: Leaf
  /** The unchanged stretches between the first edit and the last, which `value` leaves out. */
  readonly copies?: ReadonlyArray<Copy>
}

/** After `fresh` more units of `value` come `length` units of the former leaf. */
type Copy = readonly [fresh: number, from: number, length: number]

export const spliceOf = (former: unknown, after: Leaf, rules: FormatRules): Splice => {
  const before = leafLike(after, former)
  const shorter = Math.min(before.length, after.length)
  const head = countEqual(shorter, (start, end) => isEqual(cut(before, start, end), cut(after, start, end)))
  const tail = countEqual(shorter - head, (start, end) => isEqual(cutFromEnd(before, start, end), cutFromEnd(after, start, end)))
  const splice = { at: head, removed: before.length - head - tail, value: cut(after, head, after.length - tail) }
  return supports(rules, 'spliceCopies') ? withCopies(before, splice) : splice
}

/** The number of leading units that are equal. An engine compares whole strings much faster than their characters. */
const countEqual = (max: number, isEqualIn: (start: number, end: number) => boolean): number => {
  let count = 0
  for (const step of [4_096, 64, 1]) while (count + step <= max && isEqualIn(count, count + step)) count += step
  return count
}

const isEqual = (a: Leaf, b: Leaf): boolean => (typeof a === 'string' ? a === b : a.every((byte, at) => byte === b[at]))

const withCopies = (before: Leaf, splice: Splice): Splice => {
  const { at, removed, value } = splice
  const pieces: Leaf[] = []
  const copies: Copy[] = []
  let done = 0
  for (const { from, to, length } of findMatches(cut(before, at, at + removed), value)) {
    pieces.push(cut(value, done, to))
    copies.push([to - done, at + from, length])
    done = to + length
  }
  return copies.length === 0 ? splice : { at, removed, value: joinLike(value, [...pieces, cut(value, done)]), copies }
}

/** Throws if the splice does not fit. */
export const applySplice = (former: unknown, { at, removed, value, copies = [] }: Splice): Leaf => {
  const before = leafLike(value, former)
  if (at + removed > before.length) throw new Error('A splice does not fit the state.')
  const pieces = [cut(before, 0, at)]
  let done = 0
  for (const [fresh, from, length] of copies) {
    pieces.push(cut(value, done, done + fresh), cut(before, from, from + length))
    done += fresh
  }
  return joinLike(value, [...pieces, cut(value, done), cut(before, at + removed)])
}

/** What a splice begins with. A value of another kind than the new one counts as empty. */
const leafLike = (kind: Leaf, former: unknown): Leaf => {
  if (typeof kind === 'string') return typeof former === 'string' ? former : ''
  return isBytes(former) ? former : new Uint8Array(0)
}

const cut = (leaf: Leaf, start: number, end?: number): Leaf =>
  typeof leaf === 'string' ? leaf.slice(start, end) : leaf.subarray(start, end)

const cutFromEnd = (leaf: Leaf, start: number, end: number): Leaf => cut(leaf, leaf.length - end, leaf.length - start)

const joinLike = (kind: Leaf, pieces: ReadonlyArray<Leaf>): Leaf => {
  if (typeof kind === 'string') return pieces.join('')
  const bytes = concatBytes(pieces.filter(isBytes))
  return isBuffer(kind) ? copyOfBytes(bytes, true) : bytes
}
