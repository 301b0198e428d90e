import type { IncomingMessage, ServerResponse } from 'node:http'
import { type HttpAnswer, overloaded, problem } from './answer.js'
import { guarded } from './requestScope.js'

/** The number of bytes of bodies in memory. */
export interface Buffered {
  bytes: number
}

export interface BodyBounds {
  readonly maxBytes: number
  readonly maxBufferedBytes: number
  readonly buffered: Buffered
}

const nothing = Buffer.alloc(0)

/**
 * The bytes beyond the bound that are read and thrown away. A client that reads only after it has written then gets the
 * answer.
 */
const drainFactor = 4

const tooLarge = (maxBytes: number, hangUp: boolean): HttpAnswer =>
  problem(413, 'BodyTooLarge', `A body here has at most ${maxBytes} bytes: split it.`, hangUp ? { connection: 'close' } : {})

/**
 * Reads a body into memory. The memory counts until `res` is closed. A body that announces too large a length is
 * refused before it is read; any other is refused when it exceeds the bound. If the client leaves, neither `done` nor
 * `refuse` is called.
 */
export const readBody = (
  req: IncomingMessage,
  res: ServerResponse,
  { maxBytes, maxBufferedBytes, buffered }: BodyBounds,
  done: (body: Buffer) => void,
  refuse: (answer: HttpAnswer) => void,
): void => {
  const announced = req.headers['content-length']
  const expected = announced === undefined ? 0 : Number(announced)
  if (expected > maxBytes) return refuse(tooLarge(maxBytes, expected > drainFactor * maxBytes))
  if (buffered.bytes + expected > maxBufferedBytes) return refuse(overloaded('maxBufferedBytes'))
  if (expected === 0 && req.headers['transfer-encoding'] === undefined) return done(nothing)

  // The client waits for permission to send the body: give it.
  if (req.headers.expect !== undefined) res.writeContinue()
  let chunks: Buffer[] = []
  let length = 0
  const stop = (answer: HttpAnswer): void => {
    req.off('data', onData).off('end', onEnd)
    chunks = []
    refuse(answer)
  }
  const onData = (chunk: Buffer): void => {
    length += chunk.length
    buffered.bytes += chunk.length
    if (length > maxBytes) return stop(tooLarge(maxBytes, true))
    if (buffered.bytes > maxBufferedBytes) return stop(overloaded('maxBufferedBytes'))
    chunks.push(chunk)
  }
  const onEnd = (): void => guarded(res, () => done(chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks, length)))
  req.on('data', onData).on('end', onEnd)
  res.on('close', () => {
    buffered.bytes -= length
    chunks = []
  })
}
