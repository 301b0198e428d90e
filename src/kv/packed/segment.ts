import { Reader, Writer } from '../bytes.js'
import { leaseIdCodec } from '../codec.js'
import { type Revision, revision } from '../ids.js'
import type { Key } from '../key.js'
import { type Change, type KeyValue, pastSizeOf, type Write } from '../keyValue.js'
import type { TimeSliced } from '../timeSlices.js'

/**
 * The changes of some thousand revisions, in a few buffers. All changes of a history are numbered in their order. The
 * columns have a value for each change of the segment, or for each revision and one more.
 */
export interface Segment {
  readonly firstRevision: Revision
  readonly firstChange: number
  /** The number of the first change of each revision. */
  readonly starts: Float64Array
  /** The sum of `pastSizeOf` of all changes before each revision. */
  readonly pastBytes: Float64Array
  /** The number of the change of the same key before each change, and of the last one before this segment. Or -1. */
  readonly previous: Float64Array
  readonly previousOutside: Float64Array
  /** Each block has the bytes of `changesPerBlock` changes, and `offsets` says where each begins. */
  readonly blocks: ReadonlyArray<Uint8Array>
  readonly offsets: Uint32Array
  /** Long values are few, and are not copied. The key is twice the position of the change, plus 1 for `prevKv`. */
  readonly longValues: ReadonlyMap<number, Uint8Array>
}

const changesPerBlock = 512
const maxShortBytes = 1_024
const codes = { none: 0, unleased: 1, leased: 2 } as const

/** Where a segment begins. */
export interface SegmentStart extends Pick<Segment, 'firstRevision' | 'firstChange'> {
  readonly pastBytes: number
}

/** The start of the segment after this one. */
export const startAfter = ({ firstRevision, starts, pastBytes }: Segment): SegmentStart => ({
  firstRevision: revision(firstRevision + starts.length - 1),
  firstChange: starts.at(-1)!,
  pastBytes: pastBytes.at(-1)!,
})

/** Packs the changes of revisions. `follow` notes the number of a key's change, and gives that of the one before. */
export function* packingSegment(
  start: SegmentStart,
  revisions: ReadonlyArray<ReadonlyArray<Change>>,
  follow: (key: Key, change: number) => number,
): TimeSliced<Segment> {
  const { firstRevision, firstChange } = start
  const count = revisions.reduce((sum, { length }) => sum + length, 0)
  const [starts, pastBytes] = [new Float64Array(revisions.length + 1), new Float64Array(revisions.length + 1)]
  const [previous, previousOutside, offsets] = [new Float64Array(count), new Float64Array(count), new Uint32Array(count)]
  const [writer, blocks, longValues] = [new Writer(), [] as Uint8Array[], new Map<number, Uint8Array>()]
  const writeVersion = (kv: KeyValue | null, slot: number): void => {
    writer.byte(kv === null ? codes.none : kv.lease === undefined ? codes.unleased : codes.leased)
    if (kv === null) return
    if (kv.lease !== undefined) leaseIdCodec.write(writer, kv.lease)
    writer.number(kv.createRevision)
    writer.number(kv.modRevision)
    writer.number(kv.version)
    writer.flag(kv.value.length > maxShortBytes)
    if (kv.value.length > maxShortBytes) longValues.set(slot, kv.value)
    else writer.bytes(kv.value)
  }
  let [position, bytes] = [0, start.pastBytes]
  for (let i = 0; i <= revisions.length; i++) {
    starts[i] = firstChange + position
    pastBytes[i] = bytes
    for (const change of revisions[i] ?? []) {
      const before = (previous[position] = follow(change.key, firstChange + position))
      previousOutside[position] = before < firstChange ? before : previousOutside[before - firstChange]!
      offsets[position] = writer.length
      writer.key(change.key)
      writeVersion(change.kv, 2 * position)
      writeVersion(change.prevKv, 2 * position + 1)
      bytes += pastSizeOf(change)
      if (++position % changesPerBlock > 0 && position < count) continue
      blocks.push(writer.take())
      yield
    }
  }
  return { firstRevision, firstChange, starts, pastBytes, previous, previousOutside, blocks, offsets, longValues }
}

/** Reads the parts of a change in their order: its key, `kv`, and `prevKv`. */
export class ChangeReader extends Reader {
  readonly changed: Key
  private slot: number

  constructor(
    private readonly segment: Segment,
    change: number,
  ) {
    const position = change - segment.firstChange
    super(segment.blocks[Math.floor(position / changesPerBlock)]!)
    this.at = segment.offsets[position]!
    this.slot = 2 * position
    this.changed = this.key()
  }

  /** The next version. A value that is lent is cheaper, but keeps its whole block in memory. */
  version(isLent = false): Write['kv'] {
    const slot = this.slot++
    const code = this.byte()
    if (code === codes.none) return null
    const lease = code === codes.leased ? leaseIdCodec.read(this) : undefined
    const [createRevision, modRevision, version] = [revision(this.number()), revision(this.number()), this.number()]
    const value = this.flag() ? this.segment.longValues.get(slot)! : isLent ? this.lent() : this.bytes()
    const kv = { key: this.changed, value, createRevision, modRevision, version }
    return lease === undefined ? kv : { ...kv, lease }
  }

  private lent(): Uint8Array {
    const length = this.number()
    return this.source.subarray(this.at, (this.at += length))
  }
}
