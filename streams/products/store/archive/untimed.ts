import type { ArchiveMoment } from '../../../../src/products/store/archive/archiveError.js'
import { lacksTime, timeOfEntry } from '../../../../src/products/store/archive/contents.js'
import { lastIndexOf } from '../../../../src/products/store/archive/ranges.js'
import type { Replayed } from '../../../../src/products/store/archive/replay.js'
import { type ArchiveReader, isArchiveFault } from './reader.js'

/* A leader of 0.4.0 gives its changes no time. Each may be as early as the last change that has one. */

/**
 * Yields the indexes of the changes without a time that follow an entry, up to one that has a time. It returns `Broken`
 * at a gap or an unreadable object, which a replay reports if it gets that far.
 */
export async function* followUntimed(reader: ArchiveReader, after: number): AsyncGenerator<number, 'Whole' | 'Broken'> {
  const end = lastIndexOf(reader.inventory)
  let index = after
  try {
    for await (const entry of reader.followLog({ index, checksum: null }, end)) {
      if (timeOfEntry(entry) !== null) return 'Whole'
      index = entry.index
      if (lacksTime(entry)) yield index
    }
  } catch (error) {
    if (!isArchiveFault(error)) throw error
  }
  return index < end ? 'Broken' : 'Whole'
}

/** The next change may precede the time that was asked for, or that of a base, unless its own time rules that out. */
export const isTimeApproximate = async (reader: ArchiveReader, moment: ArchiveMoment, reached: Replayed): Promise<boolean> => {
  if (reached.isApproximate === true || ('at' in moment && reached.isUntimed === true)) return true
  if (reached.isApproximate === false && !('at' in moment)) return false
  return (await followUntimed(reader, reached.index).next()).value !== 'Whole'
}
