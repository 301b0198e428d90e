import { decodeUtf8 } from '../../platform.js'
import type { TimeSliced } from '../../service/timeSlices.js'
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

/** Reads the next line, and further lines that end within `maxBytes`. It never reads on into an empty line. */
export function* readLines(reader: LineReader, maxBytes = 0): TimeSliced<string> {
  const length = yield* awaitLine(reader)
  if (length === 0) throw new Error('It ends too early.')
  const { data } = reader
  const text = take(reader, length === 1 ? 1 : Math.max(length, data.lastIndexOf(lineFeed, maxBytes) + 1))
  if (!text.includes('\n\n')) return text
  reader.data = data
  return take(
    reader,
    data.findIndex((byte, at) => byte === lineFeed && data[at - 1] === lineFeed),
  )
}

const leavesPerStep = 16

/** Reads sorted lines up to an empty one. Each leaf is decoded in one call, so no line is copied. */
export function* readTree(reader: LineReader, onLine?: (leaf: string, start: number, end: number) => void): TimeSliced<Lines> {
  const leaves: Lines[] = []
  for (;;) {
    const text = yield* readLines(reader, newLeafLength)
    if (text === '\n') return treeOfLeaves(leaves)
    let size = 0
    for (let start = 0; start < text.length; size++) {
      const end = endOf(text, start)
      onLine?.(text, start, end)
      start = end
    }
    leaves.push(new TreeNode(text, size))
    if (leaves.length % leavesPerStep === 0 || size === 1) yield
  }
}
