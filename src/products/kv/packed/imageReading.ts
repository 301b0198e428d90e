import type { either } from 'fp-ts'
import { crc32 } from '../../../crc32.js'
import type { TimeSliced } from '../../../timeSlices.js'
import { type BadBytes, KvReader } from '../bytes.js'
import { divisionsCodec, noDivisions } from '../division/state.js'
import { draftOver, headCodec, type StoreHead } from '../head.js'
import { revision } from '../ids.js'
import { readImageHeader } from '../image.js'
import { type LeaseTable, moveKey, noLeases } from '../leaseTable.js'
import type { KvLimits } from '../limits.js'
import { readClients, readLeases } from '../snapshotReading.js'
import { emptyStore, type KvStore, seal } from '../store.js'
import { type Block, blockFrom, blockOf, byKeys, isLeased, positionOf, recordsPerBlock } from './block.js'
import { PackedStore } from './packedStore.js'
import { firstKeptChange } from './packing.js'
import { Records } from './records.js'
import { lastRevisionOf, type Segment } from './segment.js'
import { bytesPerTimeSlice, isIntact, type Summed } from './summed.js'

/**
 * The store in an image (imageWriting.ts). It checks every number that a read of the store follows. So even an image
 * that its sender has summed with a fault leads to no read that throws or never ends.
 *
 * @param limits those of a store whose log has set none
 */
export function* imageReading(bytes: Uint8Array, limits: KvLimits): TimeSliced<either.Either<BadBytes, KvStore>> {
  const reader = new ImageReader(bytes)
  for (const reading = readImage(reader, limits); ; yield) {
    const step = reading.next()
    const sum = reader.sumSoFar()
    if (step.done !== true && reader.sound) continue
    if (reader.word() !== sum) reader.fail('its checksum does not match')
    return reader.done(step.value ?? emptyStore())
  }
}

class ImageReader extends KvReader {
  private sum = 0
  private summedTo = 0

  sumSoFar(): number {
    if (this.sound) this.sum = crc32(this.source.subarray(this.summedTo, this.at), this.sum)
    this.summedTo = this.at
    return this.sum
  }

  /** A number of things that follow. Each takes at least a byte. */
  count(): number {
    const count = this.number()
    if (count > this.remaining) this.fail(`${count} things are announced, ${this.remaining} bytes are left`)
    return this.sound ? count : 0
  }

  /** A copy of bytes that have a checksum of their own. */
  summed(): Summed {
    const [checksum, length] = [this.word(), this.count()]
    this.sumSoFar()
    this.summedTo = this.at += length
    return { bytes: new Uint8Array(this.source.subarray(this.at - length, this.at)), checksum }
  }

  longValue(): Summed {
    const value = this.summed()
    if (!isIntact(value)) this.fail('a long value is not as it was packed')
    return value
  }
}

/** After a fault it is not continued. So what follows a `yield` can rely on the checks before it. */
function* readImage(reader: ImageReader, limits: KvLimits): TimeSliced<KvStore> {
  const { hashCheck = null } = readImageHeader(reader) ?? {}
  const head = headCodec.read(reader)
  const divisions = reader.flag() ? divisionsCodec.read(reader) : noDivisions
  const segments: Segment[] = []
  for (let rest = reader.count(); rest > 0; rest--) segments.push(yield* readSegment(reader))
  if (!areHistoryOf(head, segments)) reader.fail('its revisions do not fit together')
  yield

  const firstKept = firstKeptChange(segments[0], head.compactRevision)!
  const [below, above] = [-reader.number(), blockAfter(segments.at(-1)!)]
  const blocks = yield* readBlocks(reader, below, firstKept)
  if (below >= 0 || [...blocks.keys()].some((number) => number <= below || number >= above)) reader.fail('a block has a wrong number')
  for (const segment of segments) yield* checkingChanges(reader, blocks, segment, firstKept)
  const index = yield* readColumn(reader, below * recordsPerBlock)
  const leases = noLeases()
  const { size, usedBytes } = yield* checkingIndex(reader, new Records(index, blocks), leases)
  if (size !== segments.at(-1)!.sizes.at(-1)) reader.fail('its index does not have all keys')

  const records = new Records(index, blocks, usedBytes, below, above)
  const base = new PackedStore(head.revision, size, head.liveBytes + head.historyBytes, records, segments)
  const draft = draftOver({ ...head, hashCheck, divisions, ...(!head.areLimitsSet && { limits }) }, base)
  draft.leases.keys = leases.keys
  yield* readClients(reader, draft)
  if (head.isLeased || leases.keys.size > 0) yield* readLeases(reader, draft)
  return seal(draft)
}

/** The dearest visit gives a key to its lease, in some microseconds. */
const visitsPerTimeSlice = 2_048

/** Visits the numbers from `first` to the one before `end`. */
function* visiting(first: number, end: number, visit: (n: number) => void): TimeSliced<void> {
  for (let start = first; start < end; start += visitsPerTimeSlice) {
    visitAll(start, Math.min(end, start + visitsPerTimeSlice), visit)
    yield
  }
}

/** V8 compiles this loop better outside of a generator. */
const visitAll = (first: number, end: number, visit: (n: number) => void): void => {
  for (let n = first; n < end; n++) visit(n)
}

function* readColumn(reader: ImageReader, lowest: number): TimeSliced<Float64Array> {
  const column = new Float64Array(reader.count())
  yield* visiting(0, column.length, (i) => (column[i] = lowest + reader.number()))
  return column
}

function* readSegment(reader: ImageReader): TimeSliced<Segment> {
  const firstRevision = revision(reader.number())
  const [starts, pastBytes, sizes] = [yield* readColumn(reader, 0), yield* readColumn(reader, 0), yield* readColumn(reader, 0)]
  const previous = yield* readColumn(reader, -1)
  const [firstChange = 0] = starts
  const hasAllRows = starts.length > 1 && pastBytes.length === starts.length && sizes.length === starts.length
  const hasAllChanges = positionOf(firstChange) === 0 && starts.at(-1) === firstChange + previous.length
  if (!hasAllRows || !hasAllChanges || !neverFalls(starts) || !neverFalls(pastBytes)) reader.fail('the columns of its history differ')
  yield
  const previousOutside = new Float64Array(previous.length)
  yield* visiting(0, previous.length, (i) => {
    const before = previous[i]!
    if (before >= firstChange + i) reader.fail('a change follows a later one')
    previousOutside[i] = before < firstChange ? before : previousOutside[before - firstChange]!
  })
  return { firstRevision, firstChange, starts, pastBytes, sizes: new Uint32Array(sizes), previous, previousOutside }
}

const neverFalls = (column: Float64Array): boolean => column.every((n, i) => i === 0 || column[i - 1]! <= n)

const blockAfter = ({ starts }: Segment): number => Math.ceil(starts.at(-1)! / recordsPerBlock)

/** True if the segments have each revision that the store keeps, and leave no block out. */
const areHistoryOf = ({ compactRevision: first, revision: last }: StoreHead, segments: ReadonlyArray<Segment>): boolean =>
  segments.length > 0 &&
  lastRevisionOf(segments.at(-1)!) === last &&
  segments.every((segment, i) => {
    const former = segments[i - 1]
    if (former === undefined) return first >= 1 && segment.firstRevision <= first && first <= lastRevisionOf(segment)
    return segment.firstRevision === lastRevisionOf(former) + 1 && blockOf(segment.firstChange) === blockAfter(former)
  })

type Blocks = ReadonlyMap<number, Block>

function* readBlocks(reader: ImageReader, below: number, firstKept: number): TimeSliced<Blocks> {
  const blocks = new Map<number, Block>()
  const values: Summed[] = []
  for (let rest = reader.count(); rest > 0; rest--) {
    const number = below + reader.number()
    const longValues = new Map<number, Summed>()
    for (let left = reader.count(), begunAt = reader.offset; left > 0 && reader.sound; left--) {
      const [slot, nth] = [reader.number(), reader.number()]
      if (nth > values.length) reader.fail('a long value is missing')
      else longValues.set(slot, (values[nth] ??= reader.longValue()))
      if (reader.offset - begunAt < bytesPerTimeSlice) continue
      begunAt = reader.offset
      yield
    }
    const block = blockFrom({ longValues, ...reader.summed() }, firstKept - number * recordsPerBlock)
    if (block === null) reader.fail(`block ${number} is not as it was packed`)
    else blocks.set(number, block)
    yield
  }
  return blocks
}

/** The block of a record, if there is such a record. */
const blockWith = (blocks: Blocks, record: number): Block | undefined => {
  const block = blocks.get(blockOf(record))
  return block !== undefined && positionOf(record) < block.offsets.length ? block : undefined
}

/** The blocks must have exactly the changes of the history, and each chain must stay with its key. */
function* checkingChanges(reader: KvReader, blocks: Blocks, { firstChange, previous }: Segment, firstKept: number): TimeSliced<void> {
  const end = firstChange + previous.length
  if (positionOf(end) > 0 && blockWith(blocks, end) !== undefined) reader.fail('a change has no revision')
  yield* visiting(Math.max(firstChange, firstKept), end, (change) => {
    const [block, before] = [blockWith(blocks, change), previous[change - firstChange]!]
    if (block === undefined) return reader.fail('a change is missing')
    if (before < firstKept) return
    const other = blockWith(blocks, before)
    if (other === undefined || byKeys(other, positionOf(before), block, positionOf(change)) !== 0)
      reader.fail('a change follows that of another key')
  })
}

/** Checks the order of the keys, counts them, and gives each to its lease. */
function* checkingIndex(reader: KvReader, records: Records, leases: LeaseTable): TimeSliced<Pick<Records, 'usedBytes'> & { size: number }> {
  const { index, blocks } = records
  const usedBytes = new Map<number, number>()
  let size = 0
  let former: Block | undefined
  yield* visiting(0, index.length, (i) => {
    const record = index[i]!
    const block = blockWith(blocks, record)
    const position = positionOf(record)
    if (block === undefined || !reader.sound) return reader.fail('its index names a record that is not there')
    if (former !== undefined && byKeys(former, positionOf(index[i - 1]!), block, position) >= 0) reader.fail('its keys are out of order')
    former = block
    if (block.sizes[position] === 0) return
    size++
    usedBytes.set(blockOf(record), (usedBytes.get(blockOf(record)) ?? 0) + block.sizes[position]!)
    if (isLeased(block, position)) moveKey(leases, null, records.read(record).version(true))
  })
  return { size, usedBytes }
}
