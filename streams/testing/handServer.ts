import type { Apply, DiscardSnapshots, ReadChunk, Restore, Send, StoreSnapshot } from '../../src/raft/effect.js'
import { type LogIndex, logIndex, type NodeId, type SnapshotRef } from '../../src/raft/ids.js'
import type { Recovered, Server } from '../../src/raft/state/server.js'
import type { DiskRecord } from './disk.js'

/**
 * A server of a cluster by hand, with its disk, state machine and timers.
 *
 * @example
 * const cluster = new ClusterByHand({ size: 3 })
 * const n1: HandServer = cluster.at(nodeId('n1'))
 * n1.slowDisk = true // from now on it waits for `persist`
 */
export interface HandServer {
  readonly id: NodeId
  /** Null while the server is down. */
  server: Server | null
  /** The state that is certainly on its disk. */
  disk: Recovered
  /** Records that were written but not acknowledged. */
  unsynced: ReadonlyArray<DiskRecord>
  /** Effects that wait for a write. */
  waiting: ReadonlyArray<Send | DiscardSnapshots>
  /** Snapshots on its disk, complete or not. */
  snapshots: ReadonlyMap<SnapshotRef, Uint8Array>
  /** The snapshot work that waits for its disk, in order; see `store`. */
  snapshotWork: ReadonlyArray<StoreSnapshot | ReadChunk>
  /** Commands and snapshots that the state machine has received but not answered. */
  applying: ReadonlyArray<Apply | Restore>
  flushDue: boolean
  /** True if its disk acts only on `persist`, even while its cluster comes to rest. */
  slowDisk: boolean
  electionTimer: number
  heartbeatTimer: number
}

/** A stopped server, with the contents of its disk. */
export const down = (id: NodeId, disk: Recovered, snapshots: HandServer['snapshots'] = new Map()): HandServer => ({
  id,
  disk,
  server: null,
  unsynced: [],
  waiting: [],
  snapshots,
  snapshotWork: [],
  applying: [],
  flushDue: false,
  slowDisk: false,
  electionTimer: 0,
  heartbeatTimer: 0,
})

/** Removes unused snapshots, and the work that waits for them. */
export const discard = (server: HandServer, { refs }: DiscardSnapshots): void => {
  server.snapshots = new Map([...server.snapshots].filter(([ref]) => !refs.includes(ref)))
  server.snapshotWork = server.snapshotWork.filter(({ ref }) => !refs.includes(ref))
}

/** The last index that a state machine must answer. */
export const lastIndexOf = (effect: Apply | Restore): LogIndex =>
  effect._tag === 'Restore' ? effect.base.index : logIndex(effect.firstIndex + effect.entries.length - 1)
