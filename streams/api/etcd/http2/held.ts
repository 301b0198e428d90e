const none = Buffer.alloc(0)

/**
 * Bytes that wait for the rest of a frame, or of a message. They are copied into one buffer: a piece of one byte would
 * take a hundred, and keep the whole chunk in memory that it came in.
 */
export class Held {
  private room = none
  private held = 0

  /** The number of bytes. */
  get length(): number {
    return this.held
  }

  /** The memory that they take. */
  get size(): number {
    return this.room.length
  }

  add(piece: Uint8Array): void {
    const length = this.held + piece.length
    if (length > this.room.length) {
      // Node would cut a small buffer out of a larger one, which would stay in memory too.
      const wider = Buffer.allocUnsafeSlow(Math.max(length, 2 * this.room.length))
      this.room.copy(wider, 0, 0, this.held)
      this.room = wider
    }
    this.room.set(piece, this.held)
    this.held = length
  }

  /** Takes all of them, with `last` behind them. */
  take(last: Buffer): Buffer {
    if (this.held === 0) return last
    this.add(last)
    const all = this.room.subarray(0, this.held)
    this.forget()
    return all
  }

  forget(): void {
    this.room = none
    this.held = 0
  }
}
