import { Writer } from '../bytes.js'
import { fnv1a } from '../fnv1a.js'
import type { Key } from '../../service/key.js'
import { type Block, blockOf, byKey, packBlock, positionOf, RecordReader, recordsPerBlock, type RecordVersions } from './block.js'
import { LongValues } from './summed.js'

/**
 * The records of a packed store, by their numbers. The changes of the history count up from 0, in their order. A
 * version that outlives its history stays in its block. If most of that block is garbage, it moves to a number below 0.
 */
export class Records {
  constructor(
    /** The number of the last record of each key, in the order of the keys. A deleted key may still have one. */
    readonly index: Float64Array = new Float64Array(0),
    readonly blocks: ReadonlyMap<number, Block> = new Map(),
    /** The sum of the `sizes` of the records of each block that are in the index. */
    readonly usedBytes: ReadonlyMap<number, number> = new Map(),
    /** The numbers of all blocks are between these two. */
    readonly below = -1,
    readonly above = 0,
    /**
     * The last position of a key, by its hash, because each step of a binary search reads another block. Each position
     * is checked before its use, so later records share them.
     */
    readonly hints: Uint32Array = new Uint32Array(32_768),
  ) {}

  /** The position of a key in the index, or of the next higher one. */
  search(key: Key): number {
    const slot = fnv1a(key) % this.hints.length
    if (!this.belongsAt(this.hints[slot]!, key)) this.hints[slot] = this.binarySearch(key)
    return this.hints[slot]!
  }

  private belongsAt(position: number, key: Key): boolean {
    const { index } = this
    if (position > index.length) return false
    const order = position === index.length ? 1 : this.compare(index[position]!, key)
    return order === 0 || (order > 0 && (position === 0 || this.compare(index[position - 1]!, key) < 0))
  }

  /** Each of its steps reads another block, which is seldom in the processor's cache. */
  private binarySearch(key: Key): number {
    let low = 0
    for (let high = this.index.length; low < high;) {
      const middle = (low + high) >>> 1
      if (this.compare(this.index[middle]!, key) < 0) low = middle + 1
      else high = middle
    }
    return low
  }

  /** The number of the last record of a key. */
  lastOf(key: Key, position = this.search(key)): number | undefined {
    const record = this.index[position]
    return record !== undefined && this.compare(record, key) === 0 ? record : undefined
  }

  read(record: number): RecordReader {
    return new RecordReader(this.blocks.get(blockOf(record))!, positionOf(record))
  }

  isDelete(record: number): boolean {
    return this.blocks.get(blockOf(record))!.sizes[positionOf(record)] === 0
  }

  private compare(record: number, key: Key): number {
    return byKey(this.blocks.get(blockOf(record))!, positionOf(record), key)
  }
}

/** Adds blocks to records, and removes blocks. The former records stay as they are. */
export class RecordsDraft {
  readonly longValues = new LongValues()
  private readonly blocks: Map<number, Block>
  private readonly usedBytes: Map<number, number>
  private readonly hints: Uint32Array
  private readonly writer = new Writer()
  private below: number
  private above: number
  private moved: RecordVersions[] = []

  constructor({ blocks, usedBytes, below, above, hints }: Records) {
    this.hints = hints
    this.blocks = new Map(blocks)
    this.usedBytes = new Map(usedBytes)
    this.below = below
    this.above = above
  }

  /** The number that the first change of the next block gets. */
  get nextChange(): number {
    return this.above * recordsPerBlock
  }

  /** Adds a block of changes. None of them is in the index yet. */
  addChanges(changes: ReadonlyArray<RecordVersions>): void {
    this.blocks.set(this.above++, packBlock(changes, this.writer, this.longValues))
  }

  /** Adds a version without history, and gives its number. The index must get it. */
  addMoved(kv: NonNullable<RecordVersions['kv']>): number {
    const record = this.below * recordsPerBlock + this.moved.length
    if (this.moved.push({ key: kv.key, kv, prevKv: null }) === recordsPerBlock) this.endMoved()
    return record
  }

  /** If the new version of a record has a long value, that keeps its checksum in the records that are added. */
  keepChecksumOf(record: number): void {
    const value = this.blocks.get(blockOf(record))?.longValues.get(2 * positionOf(record))
    if (value !== undefined) this.longValues.keep(value)
  }

  /** Notes that a record enters the index (1) or leaves it (-1). */
  count(record: number, sign: 1 | -1): void {
    const block = blockOf(record)
    this.usedBytes.set(block, (this.usedBytes.get(block) ?? 0) + sign * this.blocks.get(block)!.sizes[positionOf(record)]!)
  }

  remove(block: number): void {
    this.blocks.delete(block)
    this.usedBytes.delete(block)
  }

  seal(index: Float64Array): Records {
    if (this.moved.length > 0) this.endMoved()
    return new Records(index, this.blocks, this.usedBytes, this.below, this.above, this.hints)
  }

  private endMoved(): void {
    const block = packBlock(this.moved.splice(0), this.writer, this.longValues)
    this.usedBytes.set(
      this.below,
      block.sizes.reduce((sum, size) => sum + size),
    )
    this.blocks.set(this.below--, block)
  }
}
