import { KvReader, type Writer } from '../bytes.js'
import { leaseIdCodec } from '../codec.js'
import { revision } from '../ids.js'
import type { Key } from '../../service/key.js'
import type { KeyChange, KeyValue } from '../keyValue.js'
import { isIntact, isLong, type LongValues, type Summed, summed } from './summed.js'

/**
 * Some hundred records in one buffer. A record is a key, its version after a change, and its version before. Record `n`
 * is in the block with the number `blockOf(n)`.
 */
export interface Block extends Summed {
  /** The first byte of each record. */
  readonly offsets: Uint32Array
  /** The bytes of the key and the new version of each record; 0 for a delete. */
  readonly sizes: Uint32Array
  /** Long values are few, and are not copied. The key is twice the position of the record, plus 1 for `prevKv`. */
  readonly longValues: ReadonlyMap<number, Summed>
  /** The memory that the block keeps alive. */
  readonly heldBytes: number
}

export const recordsPerBlock = 512
/** The objects of a block. */
const overheadBytes = 1_024
const codes = { none: 0, unleased: 1, leased: 2 } as const

export const blockOf = (record: number): number => Math.floor(record / recordsPerBlock)
export const positionOf = (record: number): number => record - blockOf(record) * recordsPerBlock

/** The contents of a record. */
export type RecordVersions = Pick<KeyChange, 'key' | 'kv' | 'prevKv'>

/** Packs up to `recordsPerBlock` records. The writer only lends its buffer. */
export const packBlock = (records: ReadonlyArray<RecordVersions>, writer: Writer, values: LongValues): Block => {
  const [offsets, sizes] = [new Uint32Array(records.length), new Uint32Array(records.length)]
  const longValues = new Map<number, Summed>()
  let longBytes = 0
  const write = (kv: KeyValue | null, slot: number): void => {
    writer.byte(kv === null ? codes.none : kv.lease === undefined ? codes.unleased : codes.leased)
    if (kv === null) return
    if (kv.lease !== undefined) leaseIdCodec.write(writer, kv.lease)
    writer.number(kv.createRevision)
    writer.number(kv.modRevision)
    writer.number(kv.version)
    writer.flag(isLong(kv))
    if (!isLong(kv)) return writer.bytes(kv.value)
    longValues.set(slot, values.of(kv))
    longBytes += kv.value.length
  }
  records.forEach(({ key, kv, prevKv }, position) => {
    const before = longBytes + (offsets[position] = writer.length)
    writer.key(key)
    write(kv, 2 * position)
    if (kv !== null) sizes[position] = longBytes + writer.length - before
    write(prevKv, 2 * position + 1)
  })
  const { bytes, checksum } = summed(writer.take())
  return { bytes, checksum, offsets, sizes, longValues, heldBytes: overheadBytes + bytes.length + longBytes }
}

/** The length of the key with which the record at `offset` begins. */
const keyLength = (bytes: Uint8Array, offset: number): number => {
  let length = 0
  for (let at = offset, scale = 1; ; scale *= 0x80) {
    const byte = bytes[at++]!
    length += (byte & 0x7f) * scale
    if (byte < 0x80) return length
  }
}

/** The first byte of that key. */
const keyStart = (bytes: Uint8Array, offset: number): number => {
  let at = offset
  while (bytes[at]! >= 0x80) at++
  return at + 1
}

/** Compares the key of a record with `key`, as `byString` does. It makes no object, since a search calls it often. */
export const byKey = ({ bytes, offsets }: Block, position: number, key: Key): number => {
  const at = keyStart(bytes, offsets[position]!)
  const length = keyLength(bytes, offsets[position]!)
  const shorter = Math.min(length, key.length)
  for (let i = 0; i < shorter; i++) {
    const difference = bytes[at + i]! - key.charCodeAt(i)
    if (difference !== 0) return difference
  }
  return length - key.length
}

/** The same for the keys of two records. */
export const byKeys = (a: Block, inA: number, b: Block, inB: number): number => {
  const atA = keyStart(a.bytes, a.offsets[inA]!)
  const atB = keyStart(b.bytes, b.offsets[inB]!)
  const lengthA = keyLength(a.bytes, a.offsets[inA]!)
  const lengthB = keyLength(b.bytes, b.offsets[inB]!)
  for (let i = 0; i < lengthA && i < lengthB; i++) {
    const difference = a.bytes[atA + i]! - b.bytes[atB + i]!
    if (difference !== 0) return difference
  }
  return lengthA - lengthB
}

/** True if the new version of a record has a lease. */
export const isLeased = ({ bytes, offsets }: Block, position: number): boolean =>
  bytes[keyStart(bytes, offsets[position]!) + keyLength(bytes, offsets[position]!)] === codes.leased

/** Reads the parts of a record in their order: its key, `kv`, and `prevKv`. */
export class RecordReader extends KvReader {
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
    const value = this.flag() ? this.block.longValues.get(slot)!.bytes : isLent ? this.view() : this.bytes()
    const kv = { key: this.changed, value, createRevision, modRevision, version }
    return lease === undefined ? kv : { ...kv, lease }
  }
}

/** The part of a block that an image has. The rest follows from it. */
export type BlockContents = Pick<Block, 'bytes' | 'checksum' | 'longValues'>

/** It keeps the position of a record that is needed no more: no key, and no versions. */
const emptyRecord = Uint8Array.of(0, codes.none, codes.none)

/**
 * A block without the versions that its store has forgotten. The history begins at the position `firstKept`. Of the
 * records before it, only those that are `present` stay, and only with their new versions.
 */
export const withoutGarbage = (block: Block, firstKept: number, present: Uint8Array, writer: Writer): BlockContents => {
  const { offsets, sizes } = block
  const startOf = (position: number): number => offsets[position] ?? block.bytes.length
  const longValues = new Map(block.longValues)
  let copiedTo = 0
  for (let position = 0; position < Math.min(firstKept, offsets.length); position++) {
    const isPresent = present[position] === 1
    const keptTo = startOf(position) + (isPresent ? sizes[position]! - (longValues.get(2 * position)?.bytes.length ?? 0) : 0)
    if (isPresent && block.bytes[keptTo] === codes.none) continue
    writer.append(block.bytes.subarray(copiedTo, keptTo))
    copiedTo = startOf(position + 1)
    longValues.delete(2 * position + 1)
    if (isPresent) writer.byte(codes.none)
    else {
      writer.append(emptyRecord)
      longValues.delete(2 * position)
    }
  }
  if (copiedTo === 0) return block
  writer.append(block.bytes.subarray(copiedTo))
  return { ...summed(writer.take()), longValues }
}

/** The block with these contents, or null if they are damaged. From the position `firstKept` on no record is empty. */
export const blockFrom = ({ bytes, checksum, longValues }: BlockContents, firstKept: number): Block | null => {
  if (!isIntact({ bytes, checksum })) return null
  const reader = new KvReader(bytes)
  const [offsets, sizes] = [new Uint32Array(recordsPerBlock), new Uint32Array(recordsPerBlock)]
  let [count, longBytes] = [0, 0]
  /** False if there is no version. */
  const passVersion = (slot: number): boolean => {
    const code = reader.byte()
    if (code === codes.none) return false
    if (code === codes.leased) leaseIdCodec.read(reader)
    if (code > codes.leased || reader.number() > reader.number() || reader.number() < 1) reader.fail('it is not a version')
    if (!reader.flag()) reader.passBytes()
    else if (longValues.has(slot)) longBytes += longValues.get(slot)!.bytes.length
    else reader.fail('a long value is missing')
    return true
  }
  for (; reader.remaining > 0; count++) {
    const before = longBytes + (offsets[count] = reader.offset)
    const hasKey = reader.passBytes() > 0
    if (passVersion(2 * count)) sizes[count] = longBytes + reader.offset - before
    const hasVersion = passVersion(2 * count + 1) || sizes[count]! > 0
    if (!reader.sound || count === recordsPerBlock || hasKey !== hasVersion || (!hasKey && count >= firstKept)) return null
  }
  const heldBytes = overheadBytes + bytes.length + longBytes
  return { bytes, checksum, offsets: offsets.slice(0, count), sizes: sizes.slice(0, count), longValues, heldBytes }
}
