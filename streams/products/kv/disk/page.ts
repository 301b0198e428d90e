import { Damage } from './damage.js'

/*
 * A page of a tree of LMDB. The offsets of its nodes follow the header, and the nodes fill its end without a gap.
 * Numbers are little-endian.
 *
 *   page   number u64 | transaction u64 | u16 | kind u16 | end of offsets u16 | start of nodes u16 | offsets u16
 *   node   size of the value, or page below it u32 | flags u16 | size of the key u16 | key | value
 *
 * A large value has pages of its own. Its node then holds: first page u64 | transaction u64 | number of pages u64.
 */

export const headerBytes = 24
const nodeBytes = 8
const referenceBytes = 24
export const kinds = { branch: 1, leaf: 2, overflow: 4 }
export const nodeFlags = { isElsewhere: 1, isTable: 2 }

/** Where a node ends, by where it begins. All are 0 between two checks. */
const ends = new Uint32Array(1 << 16)

/** The nodes of a page, by their positions. It makes no object for a node, since a check passes millions. */
export class Page {
  readonly count: number
  private readonly memory: ArrayBufferLike

  /** Throws `Damage` unless the nodes account for each byte of the page, so none is missing or too long. */
  constructor(
    readonly bytes: Buffer,
    readonly isLeaf: boolean,
  ) {
    const [lower, upper] = [this.shortAt(20), this.shortAt(22)]
    this.memory = bytes.buffer
    this.count = lower >> 1
    if (lower === 0 || lower % 2 !== 0 || lower > upper || headerBytes + upper > bytes.length || !this.isFilledFrom(headerBytes + upper))
      throw new Damage(`page ${numberAt(bytes, 0)} does not hold the rows that it names`)
  }

  key(i: number): Buffer {
    return this.bytes.subarray(this.keyAt(i), this.dataAt(i))
  }

  /** In a leaf: the value, or where it is. */
  data(i: number): Buffer {
    return this.bytes.subarray(this.dataAt(i), this.endOf(i))
  }

  /** Some of its bytes. A `Buffer` would take longer to make. */
  view(start: number, end: number): Uint8Array {
    return new Uint8Array(this.memory, this.bytes.byteOffset + start, end - start)
  }

  keyAt(i: number): number {
    return this.nodeAt(i) + nodeBytes
  }

  dataAt(i: number): number {
    const at = this.nodeAt(i)
    return at + nodeBytes + this.shortAt(at + 6)
  }

  endOf(i: number): number {
    return this.dataAt(i) + (!this.isLeaf ? 0 : (this.flags(i) & nodeFlags.isElsewhere) === 0 ? this.valueBytes(i) : referenceBytes)
  }

  /** In a leaf. */
  flags(i: number): number {
    return this.shortAt(this.nodeAt(i) + 4)
  }

  /** In a leaf. */
  valueBytes(i: number): number {
    const at = this.nodeAt(i)
    return this.shortAt(at) + this.shortAt(at + 2) * 0x10000
  }

  /** In a branch: the number of the page below. */
  child(i: number): number {
    return this.bytes.readUIntLE(this.nodeAt(i), 6)
  }

  setChild(i: number, number: number): void {
    this.bytes.writeUIntLE(number, this.nodeAt(i), 6)
  }

  /** True if a key is higher than the one before it, byte by byte. */
  rises(i: number): boolean {
    const { bytes } = this
    const formerEnd = this.dataAt(i - 1)
    for (let former = this.keyAt(i - 1), at = this.keyAt(i), end = this.dataAt(i); at < end; former++, at++) {
      if (former === formerEnd) return true
      if (bytes[former] !== bytes[at]) return bytes[former]! < bytes[at]!
    }
    return false
  }

  /** Overwrites what belongs to no node. Deleted rows may still be there. */
  clearUnused(): void {
    this.bytes.fill(0, headerBytes + this.shortAt(20), headerBytes + this.shortAt(22))
    for (let i = 0; i < this.count; i++) if (this.endOf(i) % 2 === 1) this.bytes[this.endOf(i)] = 0
  }

  private isFilledFrom(first: number): boolean {
    const { count, bytes } = this
    for (let i = 0; i < count; i++) if (this.keyAt(i) > bytes.length || this.endOf(i) > bytes.length) return false
    for (let i = 0; i < count; i++) ends[this.nodeAt(i)] = (this.endOf(i) + 1) & ~1
    let reached = first
    for (let i = 0; i < count; i++) reached = ends[reached] ?? 0
    for (let i = 0; i < count; i++) ends[this.nodeAt(i)] = 0
    return reached === bytes.length
  }

  private nodeAt(i: number): number {
    return headerBytes + this.shortAt(headerBytes + 2 * i)
  }

  private shortAt(at: number): number {
    return this.bytes[at]! | (this.bytes[at + 1]! << 8)
  }
}

export const numberAt = (bytes: Buffer, at: number): number => bytes.readUInt32LE(at) + bytes.readUInt32LE(at + 4) * 2 ** 32

export const setNumberAt = (bytes: Buffer, at: number, number: number): void => {
  bytes.writeUInt32LE(number % 2 ** 32, at)
  bytes.writeUInt32LE(Math.floor(number / 2 ** 32), at + 4)
}
