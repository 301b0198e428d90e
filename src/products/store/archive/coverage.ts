import { itemsOf } from '../dispatch/queue.js'
import type { Base, Segment } from './names.js'
import type { Tail } from './tail.js'

/** All that a writer remembers of its archive: the newest base, and the segments that continue it without a gap. */
export interface Coverage {
  readonly base: Base
  /** The last entry of those segments. */
  readonly index: number
  readonly segments: number
  readonly commands: number
  readonly bytes: number
}

export const coverageOf = (base: Base): Coverage => ({ base, index: base.index, segments: 0, commands: 0, bytes: 0 })

const addSegment = (coverage: Coverage, { after, index, commands, bytes }: Segment): Coverage =>
  after <= coverage.index && coverage.index < index
    ? { ...coverage, index, segments: coverage.segments + 1, commands: coverage.commands + commands, bytes: coverage.bytes + bytes }
    : coverage

/** `segments` are ordered by index. */
export const extendCoverage = (coverage: Coverage, segments: ReadonlyArray<Segment>): Coverage => segments.reduce(addSegment, coverage)

/** The last entry that the coverage will reach once the tail is uploaded. `segments` may fill the gaps of the tail. */
export const reachOf = (coverage: Coverage, tail: Tail, segments: ReadonlyArray<Segment>): number =>
  [...itemsOf(tail.entries).map(({ previous, index }) => ({ after: previous.index, index })), ...segments]
    .sort((a, b) => a.index - b.index)
    .reduce((reach, { after, index }) => (after <= reach ? Math.max(reach, index) : reach), coverage.index)

/** These limits bound the replay that any moment needs. */
export const isReplayLong = ({ base, segments, commands, bytes }: Coverage): boolean =>
  commands >= 200_000 || segments >= 1_000 || bytes >= Math.max(64 << 20, base.bytes)
