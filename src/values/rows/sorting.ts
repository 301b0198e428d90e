import type { TimeSliced } from '../../timeSlices.js'
import { buildTree, createPacer, flat, type Lines } from './lines.js'

/** The tree of lines that come in any order, some for each item. */
export function* sortLines<Item>(items: Iterable<Item>, linesFor: (item: Item) => ReadonlyArray<string>): TimeSliced<Lines> {
  const unsorted = new LineSorter()
  const isPauseDue = createPacer()
  for (const item of items) if (isPauseDue(unsorted.add(linesFor(item)) + (typeof item === 'string' ? item.length : 0))) yield
  return yield* unsorted.sort()
}

/** The number of a line's block times `blockLength`, and its offset there. */
type Place = number

/** A line begins within this many characters of its block. */
const blockLength = 1_024

/** Lines in any order. They are joined to blocks as they come, so they are never all strings of their own. */
export class LineSorter {
  readonly #blocks: string[] = []
  readonly #places: Place[] = []
  #open: string[] = []
  #openLength = 0

  /** Returns the length of these lines. */
  add(lines: ReadonlyArray<string>): number {
    let length = 0
    for (const line of lines) {
      if (this.#openLength >= blockLength) this.#endBlock()
      this.#places.push(this.#blocks.length * blockLength + this.#openLength)
      this.#open.push(line)
      this.#openLength += line.length
      length += line.length
    }
    return length
  }

  /** The tree of these lines. It takes them out, so their memory is free when it ends. */
  sort(): TimeSliced<Lines> {
    this.#endBlock()
    return buildTree(radixSort(this.#blocks.splice(0), this.#places.splice(0)))
  }

  #endBlock(): void {
    this.#blocks.push(flat(this.#open))
    this.#open = []
    this.#openLength = 0
  }
}

type Blocks = ReadonlyArray<string>

/** Lines that agree in their first `depth` characters. */
interface Bucket {
  readonly places: ReadonlyArray<Place>
  readonly depth: number
}

/** A bucket of at most this many lines is left to the built-in sort. */
const fewLines = 32

/** Between two pauses this many lines are read, and of each at most `maxShared` characters. */
const linesPerStep = 4_096
const maxShared = 64

/**
 * A radix sort: it deals the lines of a bucket by the first character in which they differ. Null stands for work that
 * gave no line. The loops over lines are functions of their own, since an engine optimizes those of a generator badly.
 */
function* radixSort(blocks: Blocks, all: ReadonlyArray<Place>): Generator<string | null, void> {
  const open: Bucket[] = [{ places: all, depth: 0 }]
  let read = 0
  function* inSteps(places: ReadonlyArray<Place>, step: (some: ReadonlyArray<Place>) => void): Generator<null, void> {
    for (let from = 0; from < places.length; from += linesPerStep) {
      const some = places.slice(from, from + linesPerStep)
      step(some)
      read += some.length
      if (read < linesPerStep) continue
      read = 0
      yield null
    }
  }
  for (let bucket = open.pop(); bucket !== undefined; bucket = open.pop()) {
    const { places, depth } = bucket
    if (places.length <= fewLines) {
      yield* places.map((place) => lineIn(blocks, place)).sort()
      continue
    }
    const first = places[0]!
    if (depth > 0 && codeAt(blocks, first, depth - 1) === lineFeed) {
      for (const place of places) yield lineIn(blocks, place) // They are all the same.
      continue
    }
    let end = depth + maxShared
    yield* inSteps(places, (some) => (end = endOfShared(blocks, first, some, depth, end)))
    const parts = new Map<number, Place[]>()
    yield* inSteps(places, (some) => deal(blocks, some, end, parts))
    for (const code of [...parts.keys()].sort((a, b) => b - a)) open.push({ places: parts.get(code)!, depth: end + 1 })
  }
}

const lineFeed = 0x0a

const blockOf = (blocks: Blocks, place: Place): string => blocks[Math.floor(place / blockLength)]!

const codeAt = (blocks: Blocks, place: Place, at: number): number => blockOf(blocks, place).charCodeAt((place % blockLength) + at)

const lineIn = (blocks: Blocks, place: Place): string => {
  const block = blockOf(blocks, place)
  return block.slice(place % blockLength, block.indexOf('\n', place % blockLength) + 1)
}

/** The first position from `start` on at which a line differs from `first`, or ends. At most `most`. */
const endOfShared = (blocks: Blocks, first: Place, places: ReadonlyArray<Place>, start: number, most: number): number => {
  const model = blockOf(blocks, first)
  const offset = first % blockLength
  let end = most
  for (let i = 0; i < places.length && end > start; i++) {
    const block = blockOf(blocks, places[i]!)
    const own = places[i]! % blockLength
    for (let at = start; at < end; at++) {
      const code = block.charCodeAt(own + at)
      if (code === lineFeed || code !== model.charCodeAt(offset + at)) end = at
    }
  }
  return end
}

/** Adds each line to the part for its character at this position. */
const deal = (blocks: Blocks, places: ReadonlyArray<Place>, at: number, parts: Map<number, Place[]>): void => {
  for (const place of places) {
    const code = codeAt(blocks, place, at)
    const part = parts.get(code)
    if (part === undefined) parts.set(code, [place])
    else part.push(place)
  }
}
