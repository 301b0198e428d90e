/* Frames of HTTP/2 (RFC 9113, §4). */

/** The types of frames (§6). */
export const frameTypes = {
  data: 0,
  headers: 1,
  priority: 2,
  reset: 3,
  settings: 4,
  pushPromise: 5,
  ping: 6,
  goAway: 7,
  windowUpdate: 8,
  continuation: 9,
} as const

export const flags = { ack: 1, endStream: 1, endHeaders: 4, padded: 8, priority: 32 } as const

/** Why a stream or a connection ends (§7). */
export const errorCodes = {
  none: 0,
  protocol: 1,
  internal: 2,
  flowControl: 3,
  streamClosed: 5,
  frameSize: 6,
  refusedStream: 7,
  compression: 9,
  enhanceYourCalm: 11,
} as const
export type ErrorCode = (typeof errorCodes)[keyof typeof errorCodes]

/** What a client sends first. */
export const preface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n')

/** The bytes in front of a payload: its length, the type, the flags, and the stream. */
export const headBytes = 9

/** The longest payload, unless the other side allows more. Longer frames would only make the others wait. */
export const maxPayloadBytes = 16_384

/** The bytes that each side may send before it gets a WINDOW_UPDATE (§6.9.2). */
export const initialWindowBytes = 65_535
/** The largest flow-control window (§6.9.1). */
export const maxWindowBytes = 2 ** 31 - 1

export const frame = (type: keyof typeof frameTypes, flag: number, stream: number, payload: Uint8Array = new Uint8Array(0)): Buffer => {
  const bytes = Buffer.allocUnsafe(headBytes + payload.length)
  bytes.writeUIntBE(payload.length, 0, 3)
  bytes[3] = frameTypes[type]
  bytes[4] = flag
  bytes.writeUInt32BE(stream, 5)
  bytes.set(payload, headBytes)
  return bytes
}

/** A payload of one or two numbers of 32 bits. */
export const numbers = (...values: ReadonlyArray<number>): Buffer => {
  const bytes = Buffer.allocUnsafe(4 * values.length)
  values.forEach((value, i) => bytes.writeUInt32BE(value, 4 * i))
  return bytes
}

/** Thrown for what a connection does not survive (§5.4.1). */
export class Broken extends Error {
  constructor(readonly code: ErrorCode) {
    super(`error ${code} of HTTP/2`)
  }
}
