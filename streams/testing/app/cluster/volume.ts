import { concat, defer, mergeMap, of } from 'rxjs'
import { type Incarnation, type NodeId, snapshotRef } from '../../../../src/raft/ids.js'
import { logFrom } from '../../../../src/raft/state/chunkedLog.js'
import { type Configuration, noMembers, stateMachineVersionOf, votersOnly } from '../../../../src/raft/state/configuration.js'
import type { Contents } from '../../../open/backup/format.js'
import { type ClusterRecord, noCluster } from '../../../../src/raft/autopilot/clusterRecord.js'
import { copyInto, type CopySource } from '../../../raft/storage/copyInto.js'
import { type MemoryStorage, memoryStorage } from '../../../raft/storage/memory/memoryStorage.js'
import { termOfNewHistory } from '../../../raft/storage/recoveredTerm.js'
import { newHistory } from '../../../shards/recovery/newHistory.js'
import { Reader } from '../checks/reader.js'

/** The data directory of a replica, in memory. */
export interface Volume {
  readonly incarnation: Incarnation
  readonly storage: MemoryStorage
  record: ClusterRecord
  readonly reader: Reader
}

export const emptyVolume = (random: () => number, members: Configuration = noMembers): Volume => {
  const incarnation = Array.from({ length: 32 }, () => Math.floor(random() * 16).toString(16)).join('') as Incarnation
  return { incarnation, storage: memoryStorage(members, { incarnation }), record: noCluster, reader: new Reader() }
}

export const copyOf = (volume: Volume): Volume => ({ ...volume, storage: volume.storage.copy(), reader: new Reader() })

/** As `restoreReplica` makes it. */
export const restoredVolume = (id: NodeId, { base, entries, snapshot, stateMachineVersion }: Contents, random: () => number): Volume => {
  const log = logFrom({ ...base, configuration: { ...noMembers, stateMachineVersion } }, entries)
  const stored = { log, commitIndex: log.lastIndex, snapshot: { ref: snapshotRef(1), size: snapshot.length } }
  return founder(id, stored, snapshot, [], random)
}

/** As `recoverCluster` makes it. */
export const recoveredVolume = (id: NodeId, { storage, incarnation }: Volume, random: () => number): Volume =>
  founder(id, storage.stored(), storage.storedSnapshot(), newHistory('Store', incarnation), random)

/** The only member of a new cluster that continues a log. */
const founder = (
  id: NodeId,
  recovered: CopySource['recovered'],
  snapshot: Uint8Array | null,
  commands: ReadonlyArray<Uint8Array>,
  random: () => number,
): Volume => {
  const { log } = recovered
  const stateMachineVersion = stateMachineVersionOf(log.configuration)
  const members = { ...votersOnly([id]), ...(stateMachineVersion > 1 && { stateMachineVersion }) }
  const volume = emptyVolume(random, members)
  const { storage, incarnation } = volume
  const clusterId = `rxraft-${incarnation}`
  const source: CopySource = { recovered, snapshots: { read: (_, offset, maxBytes) => of(snapshot!.subarray(offset, offset + maxBytes)) } }
  const term = termOfNewHistory(log.lastTerm, clusterId)
  storage
    .open()
    .pipe(
      mergeMap((disk) =>
        concat(
          copyInto(disk, source, members, commands, term),
          defer(() => disk.close()),
        ),
      ),
    )
    .subscribe()
  return { ...volume, record: { founding: { clusterId, founders: [{ id, incarnation }] }, expelled: [] } }
}
