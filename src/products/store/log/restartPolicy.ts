import { logIndex } from '../../../raft/ids.js'
import type { Log } from '../../../raft/state/log.js'
import { supports } from '../../../values/formats.js'
import type { ReplicaState } from './replica.js'

/*
 * When a replica writes a restart snapshot, which shortens the replay of its next start and drops no log. The times
 * are estimates from sizes. So a busy machine decides as an idle one does, and so does a simulation.
 */

const replayedBytesPerMs = 2_000
const replayedEntriesPerMs = 10
const sortedBytesPerMs = 40_000
const writtenBytesPerMs = 150_000

/** Even the smallest snapshot needs a sync of the disk. */
const minWriteMs = 10

/** A running replica accepts a replay of this length. */
const acceptedReplayMs = 1_000

/** A running replica spends at most this share of its time on restart snapshots. */
const maxShare = 0.03

/** The snapshot that was read last, and the size of those tables in it whose indexes had to be built or counted. */
export interface UnindexedRows {
  readonly index: number
  readonly bytes: number
}

export interface RestartFacts {
  readonly replica: Pick<ReplicaState, 'appliedIndex' | 'stateBytes' | 'logFormat' | 'codeIndex' | 'sweeps'>
  readonly log: Log
  /** The last entry in the present restart snapshot, or 0. */
  readonly savedIndex: number
  readonly unindexed: UnindexedRows
  /** The time since the last attempt, or since the start. */
  readonly restedMs: number
  readonly isClosing: boolean
}

export const isRestartSnapshotDue = ({ replica, log, savedIndex, unindexed, restedMs, isClosing }: RestartFacts): boolean => {
  const { appliedIndex, stateBytes, codeIndex, sweeps } = replica
  const after = Math.max(savedIndex, log.base.index)
  // A migration and a sweep each need a snapshot of Raft. After a restart, only a replay would bring that about.
  if (!supports(replica, 'restarts') || Math.max(codeIndex, sweeps.last.index) > log.base.index) return false
  // Without a new entry, only `close()` replaces a restart snapshot, in case the old one lacks an index.
  if (appliedIndex <= log.base.index || (appliedIndex <= savedIndex && !isClosing)) return false
  const bytes = log.bytesFrom(logIndex(after + 1)) - log.bytesFrom(logIndex(appliedIndex + 1))
  // Until a newer snapshot has those indexes, each start repeats that work.
  const sortMs = after <= unindexed.index ? unindexed.bytes / sortedBytesPerMs : 0
  const replayMs = sortMs + bytes / replayedBytesPerMs + (appliedIndex - after) / replayedEntriesPerMs
  const writeMs = minWriteMs + stateBytes / writtenBytesPerMs
  // The replica is out of service for either work, and a replay is the less certain estimate.
  if (isClosing) return replayMs >= writeMs / 2
  return replayMs >= Math.max(writeMs, acceptedReplayMs) && writeMs <= maxShare * restedMs
}
