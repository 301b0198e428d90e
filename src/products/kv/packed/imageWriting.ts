import { crc32 } from '../../../crc32.js'
import type { TimeSliced } from '../../../timeSlices.js'
import { Writer } from '../bytes.js'
import { divisionsCodec, noDivisions } from '../division/state.js'
import { headCodec, headOf } from '../head.js'
import { writeImageHeader } from '../image.js'
import { PieceWriter, tablesWriter } from '../snapshotWriting.js'
import { fork, type KvStore } from '../store.js'
import { type BlockContents, blockOf, positionOf, recordsPerBlock, withoutGarbage } from './block.js'
import type { PackedStore } from './packedStore.js'
import { firstKeptChange, packingDraft } from './packing.js'
import type { Records } from './records.js'
import { mustBeIntact, type Summed } from './summed.js'

/*
 * The image of a store in memory:
 *
 *   the header (image.ts), the head of the store, and its divisions or nothing
 *   the segments of the history, each with its columns
 *   the blocks, each with its number, its long values and its bytes. Both come after their own checksums
 *   the index
 *   the sessions, idempotency keys and leases, as in a portable snapshot
 *   CRC-32 of all this but the bytes of the blocks and of the long values
 *
 * The numbers of blocks and records are written as distances from `below`, since some are negative.
 */

export const blocksLayout = 'blocks 1'
const numbersPerTimeSlice = 8_192

const nothing = new Uint8Array(0)

/** Adds up the checksum of all bytes that have none of their own. */
class ImageWriter extends PieceWriter {
  sum = 0
  /** The parts of the next piece that `sum` leaves out. */
  private readonly leftOut: { readonly start: number; readonly end: number }[] = []

  longValue({ bytes, checksum }: Summed): void {
    this.word(checksum)
    this.bytes(bytes)
    this.leftOut.push({ start: this.length - bytes.length, end: this.length })
  }

  override take(): Uint8Array {
    const piece = super.take()
    let summedTo = 0
    for (const { start, end } of this.leftOut.splice(0)) {
      this.sum = crc32(piece.subarray(summedTo, start), this.sum)
      summedTo = end
    }
    this.sum = crc32(piece.subarray(summedTo), this.sum)
    return piece
  }
}

/** The image of a store in memory, in pieces. It has no version that the store has forgotten. */
export function* imagePieces(store: KvStore): Generator<Uint8Array, void> {
  const writeTables = tablesWriter(store, store.leases.isUsed)
  const draft = fork(store)
  yield* withoutPieces(packingDraft(draft))
  const { records, segments } = draft.history.base as PackedStore
  const firstKept = firstKeptChange(segments[0], store.compactRevision)!
  const { index, present } = yield* withoutPieces(findingPresent(records, firstKept))

  const writer = new ImageWriter()
  writeImageHeader(writer, { layout: blocksLayout, hashCheck: store.hashCheck })
  headCodec.write(writer, headOf(store))
  writer.flag(store.divisions !== noDivisions)
  if (store.divisions !== noDivisions) divisionsCodec.write(writer, store.divisions)

  writer.number(segments.length)
  for (const { firstRevision, starts, pastBytes, sizes, previous } of segments) {
    writer.number(firstRevision)
    for (const column of [starts, pastBytes, sizes]) yield* writeColumn(writer, column, 0)
    yield* writeColumn(writer, previous, -1)
  }

  const blocks = [...records.blocks].filter(([number]) => number >= blockOf(firstKept) || present.has(number))
  const [written, scratch] = [new Map<Summed, number>(), new Writer()]
  writer.number(-records.below)
  writer.number(blocks.length)
  for (const [number, block] of blocks) {
    mustBeIntact(block)
    writer.number(number - records.below)
    yield* writeBlock(writer, withoutGarbage(block, firstKept - number * recordsPerBlock, present.get(number) ?? nothing, scratch), written)
  }
  yield* writeColumn(writer, index, records.below * recordsPerBlock)

  yield* writeTables(writer)
  yield writer.take()
  writer.word(writer.sum)
  yield writer.take()
}

function* withoutPieces<T>(work: TimeSliced<T>): Generator<Uint8Array, T> {
  for (; ; yield nothing) {
    const step = work.next()
    if (step.done === true) return step.value
  }
}

interface Present {
  /** The index without the deletes that are older than the history. */
  readonly index: Float64Array
  /** For each block, a 1 at the position of each record in that index. */
  readonly present: ReadonlyMap<number, Uint8Array>
}

function* findingPresent(records: Records, firstKept: number): TimeSliced<Present> {
  const index = new Float64Array(records.index.length)
  const present = new Map<number, Uint8Array>()
  let length = 0
  const note = (record: number): void => {
    if (record < firstKept && records.isDelete(record)) return
    index[length++] = record
    let flags = present.get(blockOf(record))
    if (flags === undefined) present.set(blockOf(record), (flags = new Uint8Array(recordsPerBlock)))
    flags[positionOf(record)] = 1
  }
  for (let at = 0; at < index.length; at += numbersPerTimeSlice) {
    records.index.subarray(at, at + numbersPerTimeSlice).forEach(note)
    yield
  }
  return { index: index.subarray(0, length), present }
}

/** A long value may be in two records. It is `written` once, and then named by its number. */
function* writeBlock(writer: ImageWriter, block: BlockContents, written: Map<Summed, number>): Generator<Uint8Array, void> {
  writer.number(block.longValues.size)
  for (const [slot, value] of block.longValues) {
    writer.number(slot)
    writer.number(written.get(value) ?? written.size)
    if (written.has(value)) continue
    written.set(value, written.size)
    mustBeIntact(value)
    writer.longValue(value)
    if (writer.isFull()) yield writer.take()
  }
  writer.word(block.checksum)
  writer.number(block.bytes.length)
  yield writer.take()
  yield block.bytes
}

/** A number below `lowest` becomes `lowest`. */
function* writeColumn(writer: ImageWriter, column: Float64Array | Uint32Array, lowest: number): Generator<Uint8Array, void> {
  writer.number(column.length)
  for (let at = 0; at < column.length; at += numbersPerTimeSlice) {
    column.subarray(at, at + numbersPerTimeSlice).forEach((n) => writer.number(Math.max(0, n - lowest)))
    yield writer.take()
  }
}
