import { EMPTY } from 'rxjs'
import type { Persist } from '../../../src/raft/effect.js'
import { type NodeId, snapshotRef } from '../../../src/raft/ids.js'
import { votersOnly } from '../../../src/raft/state/configuration.js'
import type { Recovered } from '../../../src/raft/state/server.js'
import { MemorySnapshots } from '../../storage/memory/memorySnapshots.js'
import type { SnapshotStorage } from '../../storage/storage.js'
import type { Persister } from './persister.js'
import { RaftState } from './raftState.js'

/**
 * Uses a persister as the storage of a server until it stops. An incomplete snapshot stays in memory. A complete one is
 * saved in the same call as the state that points to it, so no crash can come between the two.
 */
export class LabStore {
  private readonly kept = new MemorySnapshots()
  readonly snapshots: SnapshotStorage = this.kept.open(() => EMPTY)
  private readonly raftState: RaftState
  /** The bytes of the snapshot that the log continues; empty if the log is complete. */
  private snapshot: Uint8Array

  constructor(
    private readonly ids: ReadonlyArray<NodeId>,
    private readonly persister: Persister,
  ) {
    this.raftState = new RaftState(ids, persister.readRaftState())
    this.snapshot = persister.readSnapshot()
    this.kept.hold(snapshotRef(1), this.snapshot)
  }

  /** The state that the server finds when it starts. */
  recover(): Recovered {
    return this.raftState.recovered(votersOnly(this.ids), this.snapshot.length)
  }

  readonly write = (batch: ReadonlyArray<Persist>): typeof EMPTY => {
    for (const { write } of batch) {
      this.raftState.write(write)
      if (write.snapshot !== null) this.snapshot = this.kept.read(write.snapshot.ref, 0, write.snapshot.size)
    }
    this.persister.save(this.raftState.view(), this.snapshot)
    return EMPTY
  }
}
