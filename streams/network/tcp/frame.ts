/*
 * The bytes on a connection, little-endian:
 *
 *   length u32 | type u8 | payload          length counts type and payload
 *
 * The payload of a message begins with a group:
 *
 *   length u32 | type u8 = 5 | group u32 | message
 *
 * So one pair of connections carries the messages of all groups of two machines. Heartbeats of several groups, and
 * other messages without content, share a frame:
 *
 *   length u32 | type u8 = 7 | (group u32 | length u32 | message)…
 *
 * Version 4 of the protocol knows only group 0. Hello, welcome and close are about the connection, and every version
 * can read them.
 */

/**
 * The types of frames. These numbers, and the JSON of the first three, are the same in every version of the protocol.
 */
export const frameType = {
  /** The caller says its own name and the name of the server that it wants: a greeting as JSON. */
  hello: 1,
  /** The called server accepts the caller and says its own name. */
  welcome: 2,
  /** Why the connection ends, as JSON. It is the last frame. */
  close: 3,
  /** "I am here", from either end (keepAlive.ts). */
  alive: 4,
  /** A group and a message (wire/message.ts). */
  message: 5,
  /** The sender of the next messages of a group, as JSON (announcement.ts). Since version 5. */
  group: 6,
  /** Messages of several groups. Since version 5. */
  packed: 7,
  /** In place of a hello: a question, or its answer, after which the connection ends (probe.ts). */
  probe: 8,
  /** In place of a hello: the command line calls a replica. Then its request and the end of that (open/admin). */
  admin: 9,
  /** A piece of the answer to the command line. */
  output: 10,
} as const

export const frameHeaderBytes = 5
const groupBytes = 4
/** The bytes before a message. */
export const messageHeaderBytes = frameHeaderBytes + groupBytes

/** Writes the header of a frame with a payload of `payloadBytes` and returns where the payload begins. */
export const writeFrameHeader = (type: number, payloadBytes: number, target: Uint8Array, offset: number): number => {
  const length = payloadBytes + 1
  target[offset] = length
  target[offset + 1] = length >>> 8
  target[offset + 2] = length >>> 16
  target[offset + 3] = length >>> 24
  target[offset + 4] = type
  return offset + frameHeaderBytes
}

/** Writes the bytes before a message of `messageBytes`, and returns where the message begins. */
export const writeMessageHeader = (group: number, messageBytes: number, target: Uint8Array, offset: number): number =>
  writeU32(group, target, writeFrameHeader(frameType.message, groupBytes + messageBytes, target, offset))

/** The bytes before a message in a packed frame. */
export const packedHeaderBytes = groupBytes + 4

/** The same for a message in a packed frame. */
export const writePackedHeader = (group: number, messageBytes: number, target: Uint8Array, offset: number): number =>
  writeU32(messageBytes, target, writeU32(group, target, offset))

const writeU32 = (value: number, target: Uint8Array, offset: number): number => {
  target[offset] = value
  target[offset + 1] = value >>> 8
  target[offset + 2] = value >>> 16
  target[offset + 3] = value >>> 24
  return offset + 4
}

/** The length of the frame that holds a message of `messageBytes`, as its first four bytes give it. */
export const messageFrameLength = (messageBytes: number): number => 1 + groupBytes + messageBytes

/** The group of the message in a frame; null if the payload ends before that. */
export const groupIn = (payload: Uint8Array): number | null => (payload.length < groupBytes ? null : u32At(payload, 0))

const u32At = (bytes: Uint8Array, at: number): number =>
  (bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24)) >>> 0

/** Gives `onMessage` each message of a packed frame. False if the frame ends in the middle of one. */
export const readPacked = (payload: Uint8Array, onMessage: (group: number, message: Uint8Array) => void): boolean => {
  let at = 0
  while (at + packedHeaderBytes <= payload.length) {
    const begin = at + packedHeaderBytes
    const end = begin + u32At(payload, at + groupBytes)
    if (end > payload.length) return false
    onMessage(u32At(payload, at), payload.subarray(begin, end))
    at = end
  }
  return at === payload.length
}

/** The bytes of the message in a frame that has a group. */
export const messageIn = (payload: Uint8Array): Uint8Array => payload.subarray(groupBytes)

export const frameOf = (type: number, payload: Uint8Array): Uint8Array => {
  const frame = new Uint8Array(frameHeaderBytes + payload.length)
  frame.set(payload, writeFrameHeader(type, payload.length, frame, 0))
  return frame
}

/** Takes one frame. False stops the reading. */
export type OnFrame = (type: number, payload: Uint8Array) => boolean

/**
 * Cuts the chunks of a socket into frames. It copies every byte once, into memory that only the frame uses. So a log
 * that keeps a command does not keep the socket's 64 KiB chunks alive. It checks the length before it allocates
 * anything.
 */
export class FrameReader {
  private length = 0
  private lengthBytes = 0
  private frame: Uint8Array | null = null
  private filled = 0

  /** `maxBytes` is the largest length. It may change between two frames. */
  constructor(public maxBytes: number) {}

  /** The payload of the message that has begun to arrive. Only its group and its length can be read yet. */
  get unfinishedMessage(): Uint8Array | null {
    const { frame, filled } = this
    return frame?.[0] === frameType.message && filled > groupBytes ? frame.subarray(1) : null
  }

  /** Gives `onFrame` all frames that `chunk` completes. Answers null, or why the chunk is not valid. */
  push(chunk: Uint8Array, onFrame: OnFrame): string | null {
    let at = 0
    while (at < chunk.length) {
      if (this.frame === null) {
        this.length += chunk[at++]! * (1 << (8 * this.lengthBytes++))
        if (this.lengthBytes < 4) continue
        if (this.length === 0 || this.length > this.maxBytes)
          return `a frame of ${this.length} bytes, where 1 to ${this.maxBytes} are allowed`
        this.frame = Buffer.allocUnsafeSlow(this.length)
        this.filled = 0
      }
      const end = Math.min(chunk.length, at + this.length - this.filled)
      this.frame.set(chunk.subarray(at, end), this.filled)
      this.filled += end - at
      at = end
      if (this.filled < this.length) break
      const { frame } = this
      this.frame = null
      this.length = 0
      this.lengthBytes = 0
      if (!onFrame(frame[0]!, frame.subarray(1))) break
    }
    return null
  }
}
