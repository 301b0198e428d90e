import { concatBytes } from '../../bytes.js'
import { decodeUtf8 } from '../../platform.js'
import { linesOf } from './lines.js'

/** One character outside of Latin-1 doubles the memory of all lines that are decoded with it. So blocks are short. */
const blockBytes = 4_096
export const lineFeed = 0x0a

/** The lines of UTF-8 that is cut anywhere. What follows the last line feed is left out. */
export function* linesOfBytes(pieces: ReadonlyArray<Uint8Array>): Generator<string, void> {
  let begun: Uint8Array[] = []
  for (const data of pieces) {
    const last = data.lastIndexOf(lineFeed)
    let start = 0
    while (start <= last) {
      const end = data.indexOf(lineFeed, Math.min(start + blockBytes, last)) + 1
      yield* linesOf(decodeUtf8(concatBytes([...begun, data.subarray(start, end)])))
      begun = []
      start = end
    }
    if (start < data.length) begun.push(data.subarray(start))
  }
}
