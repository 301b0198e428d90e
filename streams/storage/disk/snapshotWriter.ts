import { concat, defer, EMPTY, expand, ignoreElements, type Observable, of } from 'rxjs'
import type { Handles } from './handles.js'
import { recordHeaderBytes } from './record.js'
import { blockBytes, blocksAtOnce, blocksOf, sealBlock } from './snapshotFormat.js'

/**
 * Writes the bytes of one snapshot. It takes pieces of any length and writes blocks of one length. It holds back at
 * most 64 KiB: an incomplete block waits for more bytes, and so does a full one, because it may be the last.
 */
export class SnapshotWriter {
  /** The number of bytes that were taken. */
  size = 0
  /** The number of the last block that was written. */
  private number = 0
  private readonly held = Buffer.allocUnsafeSlow(blockBytes)
  private heldBytes = 0
  /** The blocks of one call. The next call begins after it, and takes the same buffer. */
  private buffer = Buffer.alloc(0)

  constructor(
    private readonly handles: Handles,
    private readonly fd: number,
    private readonly origin: number,
    /** The end of the file so far: after its header. */
    public end: number,
  ) {}

  /** Writes the blocks that `data` completes; with the last piece, all blocks. Completes when they are written. */
  add(data: Uint8Array, last: boolean): Observable<never> {
    return defer(() => {
      this.size += data.length
      const calls = this.blocks(data, last)
      const next = (): Observable<null> => {
        const { done, value } = calls.next()
        return done === true ? EMPTY : concat(this.handles.write(this.fd, value, this.end - value.length), of(null))
      }
      return of(null).pipe(expand(next), ignoreElements())
    })
  }

  /** As many blocks as one call writes, made only when they are asked for. So a large piece is not in memory twice. */
  private *blocks(data: Uint8Array, last: boolean): Generator<Buffer, undefined> {
    let rest = data
    let isDue = last || this.heldBytes + rest.length > blockBytes
    while (isDue) {
      const left = this.heldBytes + rest.length
      const length = Math.min(left, blocksAtOnce * blockBytes) + Math.min(blocksOf(left), blocksAtOnce) * recordHeaderBytes
      if (this.buffer.length < length) this.buffer = Buffer.allocUnsafeSlow(length)
      const target = this.buffer.subarray(0, length)
      let end = 0
      while (isDue && end < target.length) {
        const from = end + recordHeaderBytes
        const taken = rest.subarray(0, blockBytes - this.heldBytes)
        this.held.copy(target, from, 0, this.heldBytes)
        target.set(taken, from + this.heldBytes)
        rest = rest.subarray(taken.length)
        const blockEnd = from + this.heldBytes + taken.length
        const isLast = last && rest.length === 0
        sealBlock(target, end, blockEnd, { origin: this.origin, number: ++this.number, last: isLast, fileAt: this.end })
        this.end += blockEnd - end
        this.heldBytes = 0
        end = blockEnd
        isDue = !isLast && (last || rest.length > blockBytes)
      }
      yield target.subarray(0, end)
    }
    this.held.set(rest, this.heldBytes)
    this.heldBytes += rest.length
  }
}
