import { type ErrorCode, errorCodes, flags, initialWindowBytes, maxPayloadBytes, maxWindowBytes, numbers } from './frame.js'
import type { Outgoing, Sender } from './outgoing.js'
import type { Headers } from './request.js'

/** The events of a stream. */
export interface StreamListener {
  /** A piece of the request. */
  readonly data: (bytes: Buffer) => void
  /** The request has ended. */
  readonly end: () => void
  /** The client has taken everything that waited for it. */
  readonly drain: () => void
  /** The stream is over, or was broken. */
  readonly close: () => void
}

const silent: StreamListener = { data: () => undefined, end: () => undefined, drain: () => undefined, close: () => undefined }

/** What each piece of an answer takes besides its bytes. */
const pieceBytes = 128

/** One request of a client, and its answer (RFC 9113, §5). */
export class Stream implements Sender {
  listener = silent
  /** The parts of the answer that do not fit into the window yet. */
  private waiting: Uint8Array[] = []
  private waited = 0
  private isBlocked = false
  /** The end of the answer, until it is sent. */
  private trailers: Uint8Array | null = null
  /** The window that the client added to this stream alone, minus what was sent. */
  private given = 0
  /** The bytes of the request, and those for which no WINDOW_UPDATE was sent yet. */
  private received = 0
  private taken = 0
  /** True if all of the request is there. */
  private hasEnded = false
  /** True while the request must wait. */
  private isHeld = false
  private hasClosed = false

  constructor(
    readonly id: number,
    readonly headers: Headers,
    private readonly hasNoBody: boolean,
    private readonly out: Outgoing,
    private readonly closed: (stream: Stream) => void,
  ) {}

  /** The memory of the part of the answer that the client has not taken. */
  get waitingBytes(): number {
    return this.waited + this.waiting.length * pieceBytes
  }

  /** Begins the answer with a block of headers. `isAll`: it has nothing else. */
  respond(block: Uint8Array, isAll = false): void {
    if (this.hasClosed) return
    this.out.sendHeaders(isAll ? flags.endHeaders | flags.endStream : flags.endHeaders, this.id, block)
    if (isAll) this.finish()
  }

  write(bytes: Uint8Array): void {
    if (this.hasClosed) return
    this.waiting.push(bytes)
    this.waited += bytes.length
    if (this.waiting.length === 1) this.push()
  }

  /** Ends the answer with a block of headers, after everything that waits. */
  end(trailers: Uint8Array): void {
    if (this.hasClosed) return
    this.trailers = trailers
    if (this.waiting.length === 0) this.sendTrailers(trailers)
  }

  /** Breaks the stream. What waits is lost. */
  reset(code: ErrorCode): void {
    if (this.hasClosed) return
    this.out.send('reset', 0, this.id, numbers(code))
    this.close()
  }

  push(): void {
    const { out, waiting } = this
    if (this.isBlocked) out.leave(this)
    while (waiting.length > 0 && !out.isFull) {
      const next = waiting[0]!
      const sendable = Math.min(next.length, out.streamWindow + this.given, out.window, maxPayloadBytes)
      if (sendable <= 0) break
      out.send('data', 0, this.id, sendable === next.length ? next : next.subarray(0, sendable))
      out.window -= sendable
      this.given -= sendable
      this.waited -= sendable
      if (sendable === next.length) waiting.shift()
      else waiting[0] = next.subarray(sendable)
    }
    if (waiting.length > 0) {
      this.isBlocked = true
      out.wait(this, out.streamWindow + this.given > 0)
    } else if (this.trailers !== null) this.sendTrailers(this.trailers)
    else if (this.isBlocked) this.onDrain()
  }

  /** The client may send no more of its request than its present window allows, until this is called with false. */
  hold(isHeld: boolean): void {
    this.isHeld = isHeld
    this.updateWindow()
  }

  private onDrain(): void {
    this.isBlocked = false
    this.updateWindow()
    this.listener.drain()
  }

  /** Handles a WINDOW_UPDATE of `bytes`. False if the window becomes too large. */
  widen(bytes: number): boolean {
    this.given += bytes
    return this.out.streamWindow + this.given <= maxWindowBytes
  }

  /** A part of the request came, in a frame of `frameBytes`. Answers what is wrong with it. */
  receive(bytes: Buffer, frameBytes: number, isLast: boolean): ErrorCode {
    if (this.hasClosed) return errorCodes.none
    if (this.hasEnded) return errorCodes.streamClosed
    this.received += bytes.length
    this.taken += frameBytes
    if (this.taken > initialWindowBytes) return errorCodes.flowControl
    const { 'content-length': declared } = this.headers
    if (isLast && declared !== undefined && Number(declared) !== this.received) return errorCodes.protocol
    this.hasEnded = isLast
    if (bytes.length > 0) this.listener.data(bytes)
    if (isLast) this.listener.end()
    else this.updateWindow()
    return errorCodes.none
  }

  /** While the client does not read its answers, its further requests wait too. */
  private updateWindow(): void {
    const isReady = !this.isBlocked && !this.isHeld && !this.hasEnded && !this.hasClosed
    if (!isReady || this.taken <= initialWindowBytes / 2) return
    this.out.send('windowUpdate', 0, this.id, numbers(this.taken))
    this.taken = 0
  }

  private sendTrailers(trailers: Uint8Array): void {
    this.out.sendHeaders(flags.endHeaders | flags.endStream, this.id, trailers)
    this.finish()
  }

  /** The answer is complete. A client that goes on sending is asked to stop (RFC 9113, §8.1). */
  private finish(): void {
    if (!this.hasEnded && !this.hasNoBody) this.out.send('reset', 0, this.id, numbers(errorCodes.none))
    this.close()
  }

  close(): void {
    if (this.hasClosed) return
    this.hasClosed = true
    this.waiting = []
    this.waited = 0
    if (this.isBlocked) this.out.leave(this)
    this.closed(this)
    this.listener.close()
  }
}
