import { type Duplex, duplexPair } from 'node:stream'
import { Connection, type ConnectionOptions } from '../../../../../streams/products/kv/etcd/http2/connection.js'
import { frame, frameTypes, headBytes } from '../../../../../streams/products/kv/etcd/http2/frame.js'
import { headerBlock } from '../../../../../streams/products/kv/etcd/http2/hpack.js'
import type { Stream } from '../../../../../streams/products/kv/etcd/http2/stream.js'

export const ok = headerBlock([[':status', '200']])
export const trailers = headerBlock([['grpc-status', '0']])

/** Answers a request with its own bytes, or with `nothing`, as soon as all of it is there. */
export const echo = (stream: Stream, nothing = Buffer.from('nothing')): void => {
  const pieces: Buffer[] = []
  stream.listener = {
    data: (bytes) => pieces.push(bytes),
    end: () => {
      stream.respond(ok)
      stream.write(pieces.length > 0 ? Buffer.concat(pieces) : nothing)
      stream.end(trailers)
    },
    drain: () => undefined,
    close: () => undefined,
  }
}

/** A server's end of a connection that echoes. */
export const echoing = (socket: Duplex, options: Partial<ConnectionOptions> = {}): Connection =>
  new Connection(socket, {
    maxStreams: 1_000,
    onStream: (stream) => echo(stream),
    onStreamEnd: () => undefined,
    now: () => 0,
    ...options,
  })

const names = Object.keys(frameTypes)

/** The frames in `bytes`: `reset 1 8` is a reset of stream 1 with the number 8. Of others, their length is shown. */
export const framesIn = (bytes: Buffer): ReadonlyArray<string> => {
  const frames: string[] = []
  for (let at = 0; at < bytes.length;) {
    const length = bytes.readUIntBE(at, 3)
    const type = names[bytes[at + 3]!]!
    const payload = bytes.subarray(at + headBytes, at + headBytes + length)
    const detail =
      type === 'reset' || type === 'windowUpdate' ? payload.readUInt32BE(0) : type === 'goAway' ? payload.readUInt32BE(4) : length
    frames.push(`${type} ${bytes.readUInt32BE(at + 5)} ${detail}`)
    at += headBytes + length
  }
  return frames
}

const ping = frame('ping', 0, 0, Buffer.alloc(8))
const answered = 'ping 0 8'

/** A client that writes frames by hand. */
export class HandClient {
  readonly connection: Connection
  private readonly socket: Duplex
  /** What the server wrote, a buffer for each write. */
  private readonly writes: Buffer[] = []
  private wake: () => void = () => undefined

  constructor(options: Partial<ConnectionOptions> = {}) {
    const [ours, theirs] = duplexPair()
    this.socket = ours
      .on('data', (bytes: Buffer) => {
        this.writes.push(bytes)
        this.wake()
      })
      .on('end', () => this.wake())
    this.connection = echoing(theirs, options)
  }

  get hasEnded(): boolean {
    return this.socket.readableEnded
  }

  write(bytes: Uint8Array): void {
    this.socket.write(bytes)
  }

  /** The frames of each write that came back, until the server has nothing more to say to this or has ended. */
  async exchange(...frames: ReadonlyArray<Uint8Array>): Promise<ReadonlyArray<ReadonlyArray<string>>> {
    // The answer to a ping comes after all that was caused before it.
    this.socket.write(Buffer.concat([...frames, ping]))
    while (!this.hasEnded && !this.writes.flatMap(framesIn).includes(answered)) await new Promise<void>((resolve) => (this.wake = resolve))
    return this.writes.splice(0).map(framesIn)
  }

  /** The same as one list, without the answer to the ping. */
  async send(...frames: ReadonlyArray<Uint8Array>): Promise<ReadonlyArray<string>> {
    return (await this.exchange(...frames)).flat().filter((detail) => detail !== answered)
  }
}
