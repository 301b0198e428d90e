/*
 * Finds the stretches that two long texts share, as rsync and git do. It indexes the blocks of the former text by their
 * hashes, and slides a window with a rolling hash over the next one. That takes linear time, whatever the texts are.
 */

/** A text, or bytes. */
export type Leaf = string | Uint8Array

/** `length` units are equal, from `from` on in the former leaf, and from `to` on in the next. */
export interface Match {
  readonly from: number
  readonly to: number
  readonly length: number
}

/** A shorter match would take as much room in the log as it saves. */
const blockLength = 32

/** After this many units without a match, the rest counts as new. */
const maxUnmatched = 1 << 20

/** The matches in the order of `next`, where they do not overlap. */
export const findMatches = (former: Leaf, next: Leaf): ReadonlyArray<Match> => {
  if (former.length < blockLength || next.length < blockLength) return []
  const findBlock = indexBlocks(former)
  const matches: Match[] = []
  let done = 0
  let hash = 0
  for (let last = 0; last < Math.min(next.length, done + maxUnmatched); last++) {
    hash = roll(hash, unitAt(next, last), last < blockLength ? 0 : unitAt(next, last - blockLength))
    const block = findBlock(hash)
    if (block === null) continue
    const moved = matchAround(former, next, block + blockLength - 1, last, done)
    // The index keeps only the first of equal blocks, as in a sparse bitmap.
    const inPlace = matchAround(former, next, last, last, done)
    const match = moved.length > inPlace.length ? moved : inPlace
    if (match.length < blockLength) continue
    matches.push(match)
    done = match.to + match.length
    last = done - 1
    hash = hashOfBlock(next, done - blockLength)
  }
  return matches
}

/** The longest match through these two positions that does not begin before `start` in `next`. */
const matchAround = (former: Leaf, next: Leaf, from: number, to: number, start: number): Match => {
  let ahead = 0
  let back = 0
  while (to + ahead < next.length && unitAt(former, from + ahead) === unitAt(next, to + ahead)) ahead++
  while (to - back > start && unitAt(former, from - back - 1) === unitAt(next, to - back - 1)) back++
  return { from: from - back, to: to - back, length: back + ahead }
}

/** Makes a function that gives the start of a block with a hash. Of the blocks that share a slot, the first wins. */
const indexBlocks = (leaf: Leaf): ((hash: number) => number | null) => {
  const count = Math.floor(leaf.length / blockLength)
  const shift = Math.clz32(2 * count)
  const slotOf = (hash: number): number => Math.imul(hash, factor) >>> shift
  const starts = new Int32Array(2 ** (32 - shift))
  const hashes = new Int32Array(starts.length)
  for (let start = (count - 1) * blockLength; start >= 0; start -= blockLength) {
    const hash = hashOfBlock(leaf, start)
    starts[slotOf(hash)] = start
    hashes[slotOf(hash)] = hash
  }
  return (hash) => (hashes[slotOf(hash)] === hash ? starts[slotOf(hash)]! : null)
}

/** Beyond the ends it is NaN, which equals nothing. */
const unitAt = (leaf: Leaf, at: number): number => (typeof leaf === 'string' ? leaf.charCodeAt(at) : (leaf[at] ?? NaN))

const factor = 0x9e3779b1

/** `factor ** blockLength`, in 32 bits. */
const leavingFactor = 0x53fda601

const roll = (hash: number, entering: number, leaving: number): number =>
  (Math.imul(hash, factor) + entering - Math.imul(leaving, leavingFactor)) | 0

const hashOfBlock = (leaf: Leaf, start: number): number => {
  let hash = 0
  for (let at = start; at < start + blockLength; at++) hash = roll(hash, unitAt(leaf, at), 0)
  return hash
}
