import { either } from 'fp-ts'
import { type LogIndex, logIndex, maxIndex } from '../../../src/raft/ids.js'
import { applyHeader, applyRecord, type State } from './apply.js'
import { madeLater } from './formats.js'
import { type Identity, namesOf } from './identity.js'
import type { PayloadPool } from './payloadPool.js'
import { findLaterWrite, originOf, readRecord } from './record.js'

/* Turns the bytes of segments into the state that a server starts with. Pure: recover.ts reads the bytes. */

/** A state as of the end of a physical write. */
export interface Replayed extends State {
  readonly write: number
}

/** The progress of reading a segment. */
export interface SegmentProgress {
  readonly segment: number
  readonly identity: Identity
  /** The state after the last complete write; null before the header of the first segment. */
  readonly whole: Replayed | null
  /** The range of that write in this segment; both are 0 if the write is in the segment before. */
  readonly wholeFrom: number
  readonly wholeTo: number
  /** The state after the last record that was read. Its write may be incomplete. */
  readonly state: State | null
  readonly at: number
  /** The highest index of an entry in this segment, even if it was truncated later; 0 if there is none. */
  readonly highest: LogIndex
}

/** Why a segment cannot be read. Either a crash cannot explain it, or (`isLater`) a later build of rxraft wrote it. */
export interface Damage {
  readonly isLater?: boolean
  readonly offset: number
  readonly what: string
}

/** Begins to read `segment`. `whole` is the state after the segments before it. */
export const startOf = (segment: number, identity: Identity, whole: Replayed | null): SegmentProgress => ({
  segment,
  identity,
  whole,
  wholeFrom: 0,
  wholeTo: 0,
  state: whole,
  at: 0,
  highest: logIndex(0),
})

/**
 * The start value for the checksums of a segment. The checksum of its header does not depend on the server, so the
 * header can be read before its server is known.
 */
export const segmentOrigin = (identity: Identity, segment: number): number => originOf(['log', ...namesOf(identity), String(segment)])
export const headerOrigin = originOf(['rxraft log'])

/**
 * Reads further while good records follow. `bytes` is the part of the segment that was read so far, from its start.
 * `keep` copies a payload out of it.
 */
export const replay = (bytes: Buffer, progress: SegmentProgress, keep: PayloadPool): either.Either<Damage, SegmentProgress> => {
  const origin = segmentOrigin(progress.identity, progress.segment)
  let { whole, wholeFrom, wholeTo, state, at, highest } = progress
  for (;;) {
    const record = readRecord(bytes, at, at === 0 ? headerOrigin : origin)
    if (record === null) return either.right({ ...progress, whole, wholeFrom, wholeTo, state, at, highest })
    if (whole !== null && record.write !== whole.write + 1)
      return either.left({ offset: at, what: `a record of write ${record.write} stands where one of write ${whole.write + 1} should` })

    const later = at === 0 && record.kind === 'segment' ? madeLater(record.payload, 'log') : null
    if (later !== null) return either.left({ offset: at, what: later, isLater: true })
    const next = at === 0 ? applyHeader(progress, record) : applyRecord(state, record, keep)
    if (typeof next === 'string') return either.left({ offset: at, what: next })
    state = next
    at = record.end
    if (record.kind === 'entries') highest = maxIndex(highest, state.log.lastIndex)
    if (record.last) {
      whole = { ...state, write: record.write }
      wholeFrom = wholeTo
      wholeTo = at
    }
  }
}

export type Ending =
  /** The file holds only complete writes, and perhaps zeros as space for the next. */
  | 'whole'
  /** Parts of an interrupted write follow the last complete one. They must be cut off. */
  | 'torn'
  /** The header was not written, because a crash interrupted the rotation. The file must be removed. */
  | 'unborn'

/**
 * Distinguishes the torn end of the last write from damage, at the end of a segment that was read as far as possible. A
 * write may reach the disk in part, with its pages in any order, but it begins only after the one before it was synced.
 * So the bytes after the last complete write can be a torn next write, unless
 *
 *  - a good record of an even later write follows,
 *  - another segment follows (then `durable` is null), or
 *  - the durable marker says that the next write was on disk (`durable` is the number of such a write).
 */
export const judge = (bytes: Buffer, progress: SegmentProgress, durable: number | null): either.Either<Damage, Ending> => {
  const { segment, identity, whole, wholeTo, at } = progress
  if (whole === null) return either.left({ offset: at, what: 'no header of a log stands there' })
  const next = whole.write + 1
  const damage = (but: string): either.Either<Damage, Ending> =>
    either.left({ offset: at, what: `a record of write ${next} should stand there, ${but}` })

  const ending: Ending = wholeTo === 0 ? 'unborn' : isBlank(bytes.subarray(wholeTo)) ? 'whole' : 'torn'
  if (ending !== 'whole') {
    if (durable === null) return damage('and another segment follows')
    const later = findLaterWrite(bytes, at, segmentOrigin(identity, segment), next)
    if (later !== null) return damage(`and a later write follows at byte ${later}`)
  }
  return durable !== null && durable >= next ? damage(`and all writes up to ${durable} were on disk`) : either.right(ending)
}

const isBlank = (bytes: Buffer): boolean => bytes.equals(Buffer.alloc(bytes.length))
