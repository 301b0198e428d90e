import { isUtf8 } from 'node:buffer'

export interface Line {
  /** From 1; empty lines count too. */
  readonly number: number
  readonly text: string
  /** The bytes of the input up to the end of this line. */
  readonly endByte: number
}

/** A line that cannot be put. Reading ends there. */
export class UnfitLine extends Error {
  override readonly name = 'UnfitLine'
}

const utf8 = new TextDecoder('utf-8', { ignoreBOM: true })
const newline = 10
const carriageReturn = 13

/**
 * The lines of a stream of bytes, without empty ones. They end in LF, CRLF or CR. It keeps at most a chunk and a line
 * in memory. Throws `UnfitLine` for a line that is longer than `maxLineBytes` or not UTF-8.
 */
export async function* linesOf(chunks: AsyncIterable<Uint8Array>, maxLineBytes: number): AsyncGenerator<Line, void, undefined> {
  let number = 0
  let endByte = 0
  /** The pieces of the line that has not ended. */
  let rest: Uint8Array[] = []
  let restBytes = 0
  /** The last chunk ended in CR, so a line feed belongs to that line. */
  let isAfterReturn = false
  const tooLong = (): UnfitLine => new UnfitLine(`line ${number + 1} is longer than ${maxLineBytes} bytes: shorten it`)

  const lineOf = (last: Uint8Array): Line | null => {
    const bytes = restBytes === 0 ? last : Buffer.concat([...rest, last])
    rest = []
    restBytes = 0
    if (bytes.length > maxLineBytes) throw tooLong()
    number++
    if (bytes.length === 0) return null
    if (!isUtf8(bytes)) throw new UnfitLine(`line ${number} is not UTF-8: save the file as UTF-8, not as UTF-16 or in a code page`)
    const text = utf8.decode(bytes)
    if (text.includes('\0')) throw new UnfitLine(`line ${number} has zero characters, as UTF-16 has: save the file as UTF-8`)
    // Only at the beginning of a file it is a byte order mark.
    const plain = number === 1 ? text.replace(/^\uFEFF/, '') : text
    return plain === '' ? null : { number, text: plain, endByte }
  }

  let offset = 0
  for await (const chunk of chunks) {
    if (chunk.length === 0) continue
    let start: number = isAfterReturn && chunk[0] === newline ? 1 : 0
    for (let end = start; end < chunk.length; end++) {
      if (chunk[end] !== newline && chunk[end] !== carriageReturn) continue
      const bytes = chunk.subarray(start, end)
      if (chunk[end] === carriageReturn && chunk[end + 1] === newline) end++
      start = end + 1
      endByte = offset + start
      const line = lineOf(bytes)
      if (line !== null) yield line
    }
    isAfterReturn = chunk.at(-1) === carriageReturn
    offset += chunk.length
    rest.push(chunk.subarray(start))
    if ((restBytes += chunk.length - start) > maxLineBytes) throw tooLong()
  }
  endByte = offset
  const last = lineOf(new Uint8Array(0))
  if (last !== null) yield last
}
