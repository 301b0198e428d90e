import { crc32 } from 'node:zlib'
import type { either } from 'fp-ts'
import { type BadBytes, KvReader } from '../../../../src/products/kv/bytes.js'
import type { LargeBytes } from '../../../storage/disk/largeBytes.js'

const windowBytes = 1 << 20
const checksumBytes = 4

/** Reads a snapshot from its file, a part at a time. Where it ends, its checksum must be right. */
export class SnapshotFile extends KvReader {
  private readonly end: number
  private position = 0
  private sum = 0

  constructor(private readonly file: LargeBytes) {
    super(new Uint8Array(0))
    this.end = Math.max(0, file.size - checksumBytes)
  }

  override get offset(): number {
    return this.position - this.remaining
  }

  /** How much of it was read, from 0 to 1. */
  get progress(): number {
    return this.offset / Math.max(1, this.end)
  }

  override done<A>(value: A): either.Either<BadBytes, A> {
    if (this.position === this.end && new KvReader(this.file.read(this.end, this.file.size)).word() !== this.sum)
      this.fail('its checksum does not match')
    return super.done(value)
  }

  protected override refill(bytes: number): boolean {
    const rest = this.source.subarray(this.at)
    const missing = bytes - rest.length
    if (!this.sound || missing > this.end - this.position) return false
    const more = this.file.read(this.position, Math.min(this.position + Math.max(missing, windowBytes), this.end))
    this.position += more.length
    this.sum = crc32(more, this.sum)
    this.source = rest.length === 0 ? more : Buffer.concat([rest, more])
    this.at = 0
    return true
  }
}

/** The same with empty values, for a reader that only checks a snapshot and counts its keys. */
export class SnapshotOutline extends SnapshotFile {
  override bytes(): Uint8Array {
    this.view()
    return nothing
  }
}

const nothing = new Uint8Array(0)
