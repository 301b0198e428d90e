import type { Duplex } from 'node:stream'
import { frame, type frameTypes, initialWindowBytes } from './frame.js'

/** Up to so many bytes are joined, which costs less than to hand over the pieces. The rest waits for the next turn. */
const turnBytes = 1 << 16

/** Says in front of headers that they use no table (RFC 7541, §6.3). */
const noTable = Buffer.of(0x20)

/** An answer with more to send. */
export interface Sender {
  /** Sends as much as the windows allow. If something is left, the sender goes to the end of the queue. */
  push(): void
}

/** The frames that leave on a connection. Those of one turn leave in one write. */
export class Outgoing {
  private frames: Uint8Array[] = []
  private bytes = 0
  /** The flow-control window of the connection, for all streams together (RFC 9113, §5.2). */
  window = initialWindowBytes
  /** The flow-control window of a new stream. */
  private newWindow = initialWindowBytes
  /** True if the client made its table for headers smaller, until headers agree to that (RFC 7541, §4.2). */
  isTableSmaller = false
  /** The answers that wait for their turn, in their order. */
  private readonly queue = new Set<Sender>()
  /** The answers that wait for the windows of their own streams. There may be thousands, so no turn looks at them. */
  private readonly stuck = new Set<Sender>()
  private mayBeFree = false

  /** `drained` is called when the connection takes more again. */
  constructor(
    private readonly socket: Duplex,
    private readonly drained: () => void,
  ) {
    socket.on('drain', () => this.onDrain())
  }

  /** True while the socket's buffer is full: answers must wait, and requests are not read. */
  get isFull(): boolean {
    return this.bytes > turnBytes || this.socket.writableNeedDrain
  }

  send(type: keyof typeof frameTypes, flag: number, stream: number, payload?: Uint8Array): void {
    const one = frame(type, flag, stream, payload)
    if (this.frames.push(one) === 1) queueMicrotask(this.flush)
    this.bytes += one.length
  }

  get streamWindow(): number {
    return this.newWindow
  }

  set streamWindow(bytes: number) {
    this.mayBeFree ||= bytes > this.newWindow
    this.newWindow = bytes
  }

  /** `hasWindow`: its own stream does not keep it waiting. */
  wait(sender: Sender, hasWindow: boolean): void {
    const waiting = hasWindow ? this.queue : this.stuck
    waiting.add(sender)
  }

  leave(sender: Sender): void {
    if (!this.queue.delete(sender)) this.stuck.delete(sender)
  }

  /** Sends a block of headers that stands alone. */
  sendHeaders(flag: number, stream: number, block: Uint8Array): void {
    this.send('headers', flag, stream, this.isTableSmaller ? Buffer.concat([noTable, block]) : block)
    this.isTableSmaller = false
  }

  /** Lets each answer in the queue send a part. So a long one does not keep the others waiting. */
  pushQueue(): void {
    if (this.mayBeFree) {
      this.mayBeFree = false
      for (const sender of this.stuck) this.queue.add(sender)
      this.stuck.clear()
    }
    // Each of them sends something, or gets stuck. So this ends, though they come back to the end of the queue.
    for (const sender of this.queue) {
      if (this.isFull || this.window <= 0) return
      this.queue.delete(sender)
      sender.push()
    }
  }

  readonly flush = (): void => {
    const { frames, bytes, socket } = this
    this.frames = []
    this.bytes = 0
    if (frames.length === 0 || socket.destroyed || socket.writableEnded) return
    if (frames.length === 1) socket.write(frames[0])
    else if (bytes <= turnBytes) socket.write(Buffer.concat(frames, bytes))
    else {
      socket.cork()
      for (const one of frames) socket.write(one)
      socket.uncork()
    }
    if (bytes > turnBytes && !socket.writableNeedDrain) this.onDrain()
  }

  private onDrain(): void {
    this.pushQueue()
    if (!this.isFull) this.drained()
  }
}
