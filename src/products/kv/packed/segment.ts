import { changesOf, countOf, type Edit, isChange } from '../edit.js'
import { type Revision, revision } from '../ids.js'
import type { Key } from '../../service/key.js'
import { type KeyChange, pastSizeOf } from '../keyValue.js'
import { type TimeSliced, valuesIn } from '../../../timeSlices.js'
import { recordsPerBlock } from './block.js'
import type { RecordsDraft } from './records.js'
import { isLong } from './summed.js'

/**
 * Some thousand revisions of a packed history. The columns have a value for each change, or for each revision and one
 * more. The changes themselves are in `Records`.
 */
export interface Segment {
  readonly firstRevision: Revision
  readonly firstChange: number
  /** The number of the first change of each revision. */
  readonly starts: Float64Array
  /** The sum of `pastSizeOf` of all changes before each revision. */
  readonly pastBytes: Float64Array
  /** The number of keys before each revision. */
  readonly sizes: Uint32Array
  /** The number of the record of the same key before each change, and of the last one before this segment. Or -1. */
  readonly previous: Float64Array
  readonly previousOutside: Float64Array
}

/** The changes that become a segment. */
export interface Unpacked {
  readonly firstRevision: Revision
  /** The sum of `pastSizeOf` of all changes before them. */
  readonly pastBytes: number
  readonly revisions: ReadonlyArray<ReadonlyArray<Edit>>
  /** The number of keys after them. */
  readonly size: number
}

export const lastRevisionOf = ({ firstRevision, starts }: Segment): Revision => revision(firstRevision + starts.length - 2)

/** Packs changes into `records`. `follow` notes the number of a key's change, and gives that of its former record. */
export function* packingSegment(
  { firstRevision, revisions, ...unpacked }: Unpacked,
  records: RecordsDraft,
  follow: (key: Key, change: number) => number,
): TimeSliced<Segment> {
  const firstChange = records.nextChange
  const count = revisions.reduce((sum, edits) => sum + countOf(edits), 0)
  const [starts, pastBytes] = [new Float64Array(revisions.length + 1), new Float64Array(revisions.length + 1)]
  const [previous, previousOutside] = [new Float64Array(count), new Float64Array(count)]
  const growths = new Int32Array(revisions.length + 1)
  const block: KeyChange[] = []
  let [position, bytes, growth] = [0, unpacked.pastBytes, 0]
  for (let i = 0; i <= revisions.length; i++) {
    starts[i] = firstChange + position
    pastBytes[i] = bytes
    growths[i] = growth
    const edits = revisions[i] ?? []
    for (const change of edits.every(isChange) ? edits : valuesIn(changesOf(edits))) {
      const before = (previous[position] = follow(change.key, firstChange + position))
      previousOutside[position] = before < firstChange ? before : previousOutside[before - firstChange]!
      bytes += pastSizeOf(change)
      growth += Number(change.kv !== null) - Number(change.prevKv !== null)
      if (isLong(change.kv) || isLong(change.prevKv)) {
        records.keepChecksumOf(before)
        yield* records.longValues.summing(change.kv, change.prevKv)
      }
      block.push(change)
      if (++position % recordsPerBlock > 0 && position < count) continue
      records.addChanges(block.splice(0))
      yield
    }
  }
  const sizes = Uint32Array.from(growths, (before) => unpacked.size - growth + before)
  return { firstRevision, firstChange, starts, pastBytes, sizes, previous, previousOutside }
}
