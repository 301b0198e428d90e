import { Broken, errorCodes, flags, frameTypes, headBytes, maxPayloadBytes, preface } from './frame.js'
import { PendingBytes } from './pendingBytes.js'

/** Takes a frame: its type, its flags, its stream and its payload. */
export type OnFrame = (type: number, flag: number, stream: number, payload: Buffer) => void

/** A block of headers whose rest follows. */
interface Unfinished {
  readonly stream: number
  readonly flag: number
  readonly block: PendingBytes
  parts: number
}

/**
 * Makes frames of what comes in on a connection. Headers are handed over when all of them are there, as one frame
 * without padding, and without the priority, which says nothing any more. Throws `Broken` for bytes that are no frames.
 */
export class Incoming {
  private readonly held = new PendingBytes()
  private needed = preface.length
  private hasBegun = false
  private unfinished: Unfinished | null = null

  constructor(
    private readonly maxHeaderBytes: number,
    private readonly onFrame: OnFrame,
  ) {}

  push(chunk: Buffer): void {
    if (this.held.length + chunk.length < this.needed) return this.held.add(chunk)
    const bytes = this.held.take(chunk)
    const rest = this.frames(this.hasBegun ? bytes : this.begin(bytes))
    this.needed = headBytes + (rest.length < headBytes ? 0 : rest.readUIntBE(0, 3))
    if (rest.length > 0) this.held.add(rest)
  }

  private begin(bytes: Buffer): Buffer {
    if (!bytes.subarray(0, preface.length).equals(preface)) throw new Broken(errorCodes.protocol)
    this.hasBegun = true
    return bytes.subarray(preface.length)
  }

  /** Takes all whole frames, and answers what is left. */
  private frames(bytes: Buffer): Buffer {
    let at = 0
    while (bytes.length - at >= headBytes) {
      const length = bytes.readUIntBE(at, 3)
      if (length > maxPayloadBytes) throw new Broken(errorCodes.frameSize)
      const start = at + headBytes
      at = start + length
      if (at > bytes.length) return bytes.subarray(start - headBytes)
      this.take(bytes[start - 6]!, bytes[start - 5]!, bytes.readUInt32BE(start - 4) & 0x7fff_ffff, bytes.subarray(start, at))
    }
    return bytes.subarray(at)
  }

  private take(type: number, flag: number, stream: number, payload: Buffer): void {
    const isRest = type === frameTypes.continuation
    // Between the parts of a block of headers, nothing else may come (RFC 9113, §6.10).
    if (isRest ? this.unfinished?.stream !== stream : this.unfinished !== null) throw new Broken(errorCodes.protocol)
    if (!isRest && type !== frameTypes.headers) return this.onFrame(type, flag, stream, payload)
    const headers = isRest ? this.unfinished! : { stream, flag, block: new PendingBytes(), parts: 0 }
    const part = isRest ? payload : unpadded(flag, payload, (flag & flags.priority) !== 0 ? 5 : 0)
    // An empty part counts, too: a client could send them for ever.
    headers.parts++
    if (headers.parts * headBytes + headers.block.length + part.length > this.maxHeaderBytes) throw new Broken(errorCodes.enhanceYourCalm)
    if ((flag & flags.endHeaders) === 0) {
      headers.block.add(part)
      this.unfinished = headers
    } else {
      this.unfinished = null
      this.onFrame(frameTypes.headers, headers.flag, stream, headers.block.take(part))
    }
  }
}

/** The payload without what fills it up (§6.1, §6.2), and without the first `skipped` bytes. */
export const unpadded = (flag: number, payload: Buffer, skipped = 0): Buffer => {
  const isPadded = (flag & flags.padded) !== 0
  const start = skipped + (isPadded ? 1 : 0)
  const end = payload.length - (isPadded ? (payload[0] ?? 0) : 0)
  if (start > end) throw new Broken(payload.length < start ? errorCodes.frameSize : errorCodes.protocol)
  return payload.subarray(start, end)
}
