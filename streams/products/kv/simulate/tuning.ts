import { hashCheckMs, sessionTtls } from '../../service/simulated.js'
import type { KvServerOptions } from '../server/options.js'
import type { Tuning } from '../../../server/options/options.js'
import { oneOf } from '../../../testing/simulate/random.js'

/** A history that is so short that a watch may fall behind it, in a third of the runs. */
const compactions = [null, null, { keepRevisions: 20, everyMs: 1_000 }] as const

/** What all servers of a run have in common. Each seed draws its own. */
export type ServiceTuning = Required<Pick<KvServerOptions, 'sessionTtlMs' | 'compaction' | 'firstLimits' | 'hashCheckMs'>>

export const drawServiceTuning = (random: () => number): ServiceTuning => ({
  sessionTtlMs: oneOf(random, sessionTtls),
  compaction: oneOf(random, compactions),
  firstLimits: {},
  hashCheckMs,
})

/** True if no idempotency key ends while its write may still be tried, however fast the clock of the leader runs. */
export const remembersKeys = ({ sessionTtlMs }: ServiceTuning): boolean => sessionTtlMs === 600_000

/**
 * Snapshots with sessions are some twenty times as long as those of the registers, and so are their pieces. Otherwise
 * no leader could send a whole one where servers without pre-vote end its term again and again.
 */
export const longerPieces = ({ maxSnapshotChunkBytes = 1 << 20 }: Partial<Tuning>): Partial<Tuning> => ({
  maxSnapshotChunkBytes: Math.min(1 << 20, 20 * maxSnapshotChunkBytes),
})
