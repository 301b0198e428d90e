import { either } from 'fp-ts'
import type * as t from 'io-ts'
import type { Readable } from 'node:stream'
import { FrameReader, frameType } from '../../network/tcp/frame.js'

export interface Frame {
  readonly type: number
  readonly payload: Buffer
}

/** The frames of a connection, at the pace of their reader. Throws if it breaks, or has something else. */
export async function* framesOf(socket: Readable, maxBytes: number): AsyncGenerator<Frame, void> {
  const reader = new FrameReader(maxBytes)
  for await (const chunk of socket.iterator({ destroyOnReturn: false }) as AsyncIterable<Uint8Array>) {
    const frames: Frame[] = []
    const flaw = reader.push(chunk, (type, { buffer, byteOffset, length }) => {
      frames.push({ type, payload: Buffer.from(buffer, byteOffset, length) })
      return true
    })
    yield* frames
    if (flaw !== null) throw new Error(flaw)
  }
}

/** The value in an admin frame; null for any other frame or value. */
export const decodedFrame = <A>(codec: t.Type<A, unknown>, { type, payload }: Frame): A | null => {
  const json = either.tryCatch(
    () => JSON.parse(payload.toString()) as unknown,
    () => null,
  )
  return type === frameType.admin && either.isRight(json) && codec.is(json.right) ? json.right : null
}
