import { Reader, type Writer } from '../bytes.js'
import { leaseIdCodec } from '../codec.js'
import { revision } from '../ids.js'
import type { Key } from '../../service/key.js'
import type { KeyChange, KeyValue } from '../keyValue.js'

/**
 * Some hundred records in one buffer. A record is a key, its version after a change, and its version before. Record `n`
 * is in the block with the number `blockOf(n)`.
 */
export interface Block {
  readonly bytes: Uint8Array
  /** The first byte of each record. */
  readonly offsets: Uint32Array
  /** The bytes of the key and the new version of each record; 0 for a delete. */
  readonly sizes: Uint32Array
  /** Long values are few, and are not copied. The key is twice the position of the record, plus 1 for `prevKv`. */
  readonly longValues: ReadonlyMap<number, Uint8Array>
  /** The memory that the block keeps alive. */
  readonly heldBytes: number
}

export const recordsPerBlock = 512
const maxShortBytes = 1_024
/** The objects of a block. */
const overheadBytes = 1_024
const codes = { none: 0, unleased: 1, leased: 2 } as const

export const blockOf = (record: number): number => Math.floor(record / recordsPerBlock)
export const positionOf = (record: number): number => record - blockOf(record) * recordsPerBlock

/** The contents of a record. */
export type Versions = Pick<KeyChange, 'key' | 'kv' | 'prevKv'>

/** Packs up to `recordsPerBlock` records. The writer only lends its buffer. */
export const packBlock = (records: ReadonlyArray<Versions>, writer: Writer): Block => {
  const [offsets, sizes] = [new Uint32Array(records.length), new Uint32Array(records.length)]
  const longValues = new Map<number, Uint8Array>()
  let longBytes = 0
  const write = (kv: KeyValue | null, slot: number): void => {
    writer.byte(kv === null ? codes.none : kv.lease === undefined ? codes.unleased : codes.leased)
    if (kv === null) return
    if (kv.lease !== undefined) leaseIdCodec.write(writer, kv.lease)
    writer.number(kv.createRevision)
    writer.number(kv.modRevision)
    writer.number(kv.version)
    writer.flag(kv.value.length > maxShortBytes)
    if (kv.value.length <= maxShortBytes) return writer.bytes(kv.value)
    longValues.set(slot, kv.value)
    longBytes += kv.value.length
  }
  records.forEach(({ key, kv, prevKv }, position) => {
    const before = longBytes + (offsets[position] = writer.length)
    writer.key(key)
    write(kv, 2 * position)
    if (kv !== null) sizes[position] = longBytes + writer.length - before
    write(prevKv, 2 * position + 1)
  })
  const bytes = writer.take()
  return { bytes, offsets, sizes, longValues, heldBytes: overheadBytes + bytes.length + longBytes }
}

/** Compares the key of a record with `key`, as `byString` does. It makes no object, since a search calls it often. */
export const byKey = ({ bytes, offsets }: Block, position: number, key: Key): number => {
  let at = offsets[position]!
  let length = 0
  for (let scale = 1; ; scale *= 0x80) {
    const byte = bytes[at++]!
    length += (byte & 0x7f) * scale
    if (byte < 0x80) break
  }
  const shorter = Math.min(length, key.length)
  for (let i = 0; i < shorter; i++) {
    const difference = bytes[at + i]! - key.charCodeAt(i)
    if (difference !== 0) return difference
  }
  return length - key.length
}

/** Reads the parts of a record in their order: its key, `kv`, and `prevKv`. */
export class RecordReader extends Reader {
  readonly changed: Key
  private slot: number

  constructor(
    private readonly block: Block,
    position: number,
  ) {
    super(block.bytes)
    this.at = block.offsets[position]!
    this.slot = 2 * position
    this.changed = this.key()
  }

  /** The next version. A value that is lent is cheaper, but keeps its whole block in memory. */
  version(isLent = false): KeyValue | null {
    const slot = this.slot++
    const code = this.byte()
    if (code === codes.none) return null
    const lease = code === codes.leased ? leaseIdCodec.read(this) : undefined
    const createRevision = revision(this.number())
    const modRevision = revision(this.number())
    const version = this.number()
    const value = this.flag() ? this.block.longValues.get(slot)! : isLent ? this.view() : this.bytes()
    const kv = { key: this.changed, value, createRevision, modRevision, version }
    return lease === undefined ? kv : { ...kv, lease }
  }
}
