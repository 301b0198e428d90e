import type { TimeSliced } from '../../../timeSlices.js'
import { blockOf, recordsPerBlock } from './block.js'
import { type Records, RecordsDraft } from './records.js'
import { bytesPerTimeSlice, mustBeIntact } from './summed.js'

const recordsPerTimeSlice = 65_536

/**
 * The same records without the blocks that are mostly garbage. The history needs the changes from `firstKept` on. Of
 * the older records only the present versions are needed, and these move to new blocks.
 */
export function* cleaning(records: Records, firstKept: number): TimeSliced<Records> {
  const sparse = new Set<number>()
  let garbageBytes = 0
  for (const [block, { heldBytes }] of records.blocks) {
    const usedBytes = records.usedBytes.get(block) ?? 0
    if (block >= blockOf(firstKept) || 2 * usedBytes >= heldBytes) continue
    sparse.add(block)
    garbageBytes += heldBytes - usedBytes
  }
  // The garbage pays for the pass over the index.
  if (garbageBytes <= records.index.byteLength) return records

  yield* checkingUsed(records, sparse)
  const draft = new RecordsDraft(records)
  const index = new Float64Array(records.index.length)
  let [length, moved] = [0, 0]
  for (let position = 0; position < index.length;) {
    const end = Math.min(index.length, (Math.floor(position / recordsPerTimeSlice) + 1) * recordsPerTimeSlice)
    const next = firstIn(sparse, records.index, position, end)
    if (next > position) index.set(records.index.subarray(position, next), length)
    length += next - position
    position = next
    if (next === end) yield
    else if (!records.isDelete(records.index[position++]!)) {
      draft.keepChecksumOf(records.index[next]!)
      index[length++] = draft.addMoved(records.read(records.index[next]!).version(true)!)
      if (++moved % recordsPerBlock === 0) yield
    }
  }
  for (const block of sparse) draft.remove(block)
  return draft.seal(length === index.length ? index : index.slice(0, length))
}

/** Checks those of some blocks from which a version will move. */
function* checkingUsed({ blocks, usedBytes }: Records, numbers: Iterable<number>): TimeSliced<void> {
  let bytes = 0
  for (const number of numbers) {
    if ((usedBytes.get(number) ?? 0) === 0) continue
    const block = blocks.get(number)!
    mustBeIntact(block)
    if ((bytes += block.bytes.length) < bytesPerTimeSlice) continue
    bytes = 0
    yield
  }
}

/**
 * The first position from `start` on whose record is in one of these blocks, or `end`. V8 compiles this loop better
 * outside of a generator.
 */
const firstIn = (blocks: ReadonlySet<number>, index: Float64Array, start: number, end: number): number => {
  let position = start
  while (position < end && !blocks.has(blockOf(index[position]!))) position++
  return position
}
