import { decodeUtf8 } from '../../platform.js'
import type { TimeSliced } from '../../timeSlices.js'
import { lineFeed } from './byteLines.js'
import { endOf, type Lines, newLeafLength, TreeNode, treeOfLeaves } from './lines.js'

/** Lines of UTF-8 that are read from their start. A large file comes in pieces, so it is never in memory as a whole. */
export interface LineReader {
  /** The bytes that have come and are still unread. */
  data: Uint8Array
  /** Pauses until `data` is longer. Returns false at the end. A reader that has all its bytes leaves it out. */
  readonly refill?: () => TimeSliced<boolean>
}

/** Returns the length of the next line with its line feed, or 0 if no whole line is left. */
function* awaitLine(reader: LineReader): TimeSliced<number> {
  for (;;) {
    const length = reader.data.indexOf(lineFeed) + 1
    if (length > 0 || reader.refill === undefined || !(yield* reader.refill())) return length
  }
}

const take = (reader: LineReader, length: number): string => {
  const { data } = reader
  reader.data = data.subarray(length)
  return decodeUtf8(data.subarray(0, length))
}

/** Reads the next line, which may lack its line feed if it is the last. At the end it returns an empty text. */
export function* readLineOrRest(reader: LineReader): TimeSliced<string> {
  return take(reader, (yield* awaitLine(reader)) || reader.data.length)
}

export function* readLine(reader: LineReader): TimeSliced<string> {
  const length = yield* awaitLine(reader)
  if (length === 0) throw new Error('It ends too early.')
  return take(reader, length)
}

/** Decodes the lines of one leaf in one call. Null if the next line is empty, or does not end within `maxBytes`. */
const takeLeaf = (reader: LineReader, maxBytes = newLeafLength): Lines | null => {
  const { data } = reader
  const text = take(reader, data.lastIndexOf(lineFeed, maxBytes - 1) + 1)
  let size = 0
  let end = 0
  for (; end < text.length && text[end] !== '\n'; size++) end = endOf(text, end)
  if (size > 0 && end === text.length) return new TreeNode(text, size)
  reader.data = data
  // A character has at least one byte, so this many bytes end before the empty line.
  return size === 0 ? null : takeLeaf(reader, end)
}

const leavesPerStep = 16

/** Reads sorted lines up to an empty one. */
export function* readTree(reader: LineReader, onLeaf?: (text: string) => void): TimeSliced<Lines> {
  const leaves: Lines[] = []
  for (;;) {
    const leaf = takeLeaf(reader) ?? new TreeNode(yield* readLine(reader), 1)
    if (leaf.text === '\n') return treeOfLeaves(leaves)
    onLeaf?.(leaf.text)
    leaves.push(leaf)
    if (leaves.length % leavesPerStep === 0 || leaf.size === 1) yield
  }
}

/** Passes the same lines, and keeps none of them. */
export function* skipTree(reader: LineReader): TimeSliced<void> {
  while (takeLeaf(reader) !== null || (yield* readLine(reader)) !== '\n') yield
}
