import { kMaxLength } from 'node:buffer'
import { gunzipSync } from 'node:zlib'
import { Observable, type Subscriber } from 'rxjs'
import { PendingBytes } from './http2/pendingBytes.js'
import { failure, other, Status } from './status.js'

/* How gRPC sends messages: each has a flag for compression and its length in front of it. */

const headBytes = 5

export const framed = (message: Uint8Array): Uint8Array => {
  const frame = Buffer.allocUnsafe(headBytes + message.length)
  frame[0] = 0
  frame.writeUInt32BE(message.length, 1)
  frame.set(message, headBytes)
  return frame
}

const none = Buffer.alloc(0)

/** Finds the messages in what the other side sends. */
export class MessageReader {
  private readonly held = new PendingBytes()
  private needed = headBytes
  private hasEnded = false
  private subscriber: Subscriber<Uint8Array> | null = null

  /** `expect` is called with the length of an incomplete message, or with 0 if there is none. */
  constructor(
    private readonly maxBytes: number,
    private readonly expect: (bytes: number) => void = () => undefined,
  ) {}

  /** The bytes that are missing until the next message is whole. */
  get missing(): number {
    return this.needed - this.held.length
  }

  /** Each message as soon as it is whole. It can be subscribed to once. */
  readonly message$ = new Observable<Uint8Array>((subscriber) => {
    this.subscriber = subscriber
    subscriber.add(() => this.forget())
    this.read(none)
  })

  push(chunk: Buffer): void {
    // Bytes after the last message that counts are thrown away.
    if (this.subscriber?.closed === true) return
    this.read(chunk)
  }

  end(): void {
    this.hasEnded = true
    this.subscriber?.complete()
  }

  private read(chunk: Buffer): void {
    const { subscriber, held } = this
    if (subscriber === null || held.length + chunk.length < this.needed) held.add(chunk)
    else {
      const rest = emitWhole(held.take(chunk), this.maxBytes, subscriber)
      if (subscriber.closed) return
      this.needed = headBytes + (rest.length < headBytes ? 0 : rest.readUInt32BE(1))
      if (rest.length > 0) held.add(rest)
    }
    this.expect(held.length === 0 ? 0 : this.needed)
    if (this.hasEnded) subscriber?.complete()
  }

  private forget(): void {
    this.held.forget()
    this.expect(0)
  }
}

/** A message that its client has compressed. As in etcd, gzip is the only way. */
const unzipped = (message: Buffer, maxBytes: number): Buffer | Status => {
  try {
    return gunzipSync(message, { maxOutputLength: Math.min(maxBytes, kMaxLength) })
  } catch (error) {
    const isTooLong = (error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE'
    return isTooLong ? failure('RequestTooLarge') : other('Unimplemented', 'grpc: messages may be compressed with gzip alone')
  }
}

/** Emits all whole messages of `bytes`, and returns what is left. */
const emitWhole = (bytes: Buffer, maxBytes: number, subscriber: Subscriber<Uint8Array>): Buffer => {
  let at = 0
  while (bytes.length - at >= headBytes && !subscriber.closed) {
    const start = at + headBytes
    const end = start + bytes.readUInt32BE(at + 1)
    if (end - start > maxBytes) subscriber.error(failure('RequestTooLarge'))
    if (end > bytes.length || subscriber.closed) break
    const isPlain = bytes[at] === 0
    at = end
    const message = bytes.subarray(start, end)
    if (isPlain) subscriber.next(message)
    else {
      const whole = unzipped(message, maxBytes)
      if (whole instanceof Status) subscriber.error(whole)
      else subscriber.next(whole)
    }
  }
  return bytes.subarray(at)
}
