const none = Buffer.alloc(0)

/**
 * Bytes that wait for the rest of a frame, or of a message. They are copied into one buffer: a piece of one byte would
 * take a hundred, and keep the whole chunk in memory that it came in.
 */
export class PendingBytes {
  private buffer = none
  private used = 0

  /** The number of bytes. */
  get length(): number {
    return this.used
  }

  /** The memory that they take. */
  get size(): number {
    return this.buffer.length
  }

  add(piece: Uint8Array): void {
    const length = this.used + piece.length
    if (length > this.buffer.length) {
      // Node would cut a small buffer out of a larger one, which would stay in memory too.
      const wider = Buffer.allocUnsafeSlow(Math.max(length, 2 * this.buffer.length))
      this.buffer.copy(wider, 0, 0, this.used)
      this.buffer = wider
    }
    this.buffer.set(piece, this.used)
    this.used = length
  }

  /** Takes all of them, with `last` behind them. */
  take(last: Buffer): Buffer {
    if (this.used === 0) return last
    this.add(last)
    const all = this.buffer.subarray(0, this.used)
    this.forget()
    return all
  }

  forget(): void {
    this.buffer = none
    this.used = 0
  }
}
