import type { Tuning } from '../../server/options/options.js'
import { oneOf, type NumberRange } from './random.js'

/** The speed of disks and networks without faults. */
const calmWrites: ReadonlyArray<NumberRange> = [
  { min: 0, max: 0 },
  { min: 0, max: 2 },
  { min: 1, max: 10 },
]
const calmDelays: ReadonlyArray<NumberRange> = [
  { min: 0, max: 1 },
  { min: 1, max: 5 },
  { min: 1, max: 20 },
]
/** The interval in entries at which servers compact their logs; null: never. */
const snapshotsEvery = [null, 10, 50, 50, 200] as const
/** The bytes of a snapshot in one message. */
const chunkBytes = [50, 300, 1 << 20]
/** Bounds that are so small that a few clients reach them, in a third of the runs. */
const bounds: ReadonlyArray<Partial<Tuning>> = [
  {},
  {},
  {
    maxEntriesPerMessage: 2,
    maxInflightMessages: 2,
    maxUncommittedEntries: 3,
    maxUnapplied: 4,
    maxApplying: 3,
    maxPendingWrites: 3,
    maxProposals: 4,
    maxAppliesPerTurn: 2,
    maxEffectsPerTurn: 1,
  },
]
/**
 * The thesis's additions to elections, the same on every server of a cluster. Half of the clusters have all of them.
 * With leases, clocks differ by no more than leases allow.
 */
const elections: ReadonlyArray<Pick<Tuning, 'checkQuorum' | 'preVote'> & Partial<Pick<Tuning, 'leases'>>> = [
  { preVote: true, checkQuorum: true },
  { preVote: true, checkQuorum: true },
  { preVote: true, checkQuorum: true, leases: { maxClockDrift: 0.2 } },
  { preVote: true, checkQuorum: true, leases: { maxClockDrift: 0.2 } },
  { preVote: true, checkQuorum: false },
  { preVote: false, checkQuorum: true },
  { preVote: false, checkQuorum: false },
]
/** In a quarter of the clusters, the first server waits longer than the others before it stands. */
const firstPriorities = [100, 100, 100, 40] as const
/** An operator gives up a newcomer that gets nothing for so long. */
const catchUpTimeoutMs = 3_000
/** With more operations a second, a follower that gets two entries at a time could not catch up. */
const mostOperationsUnderBounds = 50

/** The conditions of a whole run. Each seed draws its own. */
export interface Conditions {
  readonly calmWriteMs: NumberRange
  readonly calmDelayMs: NumberRange
  readonly snapshotEvery: number | null
  readonly tuning: Partial<Tuning>
  /** Servers learn at once that the process of another has ended. */
  readonly tellsEnds: boolean
  /** `electionPriority` of the first server. */
  readonly firstPriority: number
}

/** Draws the conditions. Values in `tuning` stay. */
export const drawConditions = (random: () => number, tuning: Partial<Tuning>, operationsPerSecond: number): Conditions => {
  const snapshotEvery = oneOf(random, snapshotsEvery)
  const maxSnapshotChunkBytes = oneOf(random, chunkBytes)
  const calmDelayMs = oneOf(random, calmDelays)
  const calmWriteMs = oneOf(random, calmWrites)
  const drawn = oneOf(random, bounds)
  const election = oneOf(random, elections)
  const firstPriority = oneOf(random, firstPriorities)
  // In half of the clusters, clients propose at any server.
  const forwardProposals = oneOf(random, [false, true])
  const tellsEnds = oneOf(random, [false, true])
  const fitting = { forwardProposals, ...(operationsPerSecond <= mostOperationsUnderBounds ? drawn : {}) }
  return {
    calmWriteMs,
    calmDelayMs,
    snapshotEvery,
    firstPriority,
    tellsEnds,
    tuning: { ...fitting, ...election, maxSnapshotChunkBytes, catchUpTimeoutMs, ...tuning },
  }
}
