import { defer, map, type Observable, type SchedulerLike, tap, timer } from 'rxjs'
import { defaultHealing } from '../../../../src/raft/autopilot/healing.js'
import type { NodeId } from '../../../../src/raft/ids.js'
import { healthOf, type ReplicaHealth } from '../../../open/health.js'
import { Autopilot } from '../../../raft/autopilot/autopilot.js'
import type { ClusterRecord } from '../../../../src/raft/autopilot/clusterRecord.js'
import type { ReplicaEvent } from '../../../../src/raft/autopilot/events.js'
import type { PeerPort } from '../../../raft/autopilot/peerPort.js'
import { createRaft } from '../../../raft/server/createRaft.js'
import type { OpenStorage, Storage } from '../../../raft/storage/storage.js'
import { type Store, storeOver } from '../../../store/createStore.js'
import { partsOfStore } from '../../../store/parts.js'
import type { State } from '../../../store/reducing.js'
import { nameOf } from '../../simulate/names.js'
import { oneOf, whole } from '../../simulate/random.js'
import type { AnySlices, SimulatedRelease } from '../application.js'
import type { Process } from '../runtime/process.js'
import { addressOf } from './port.js'
import type { Volume } from './volume.js'

export type SimulatedReplica = Store<State> & { readonly event$: Observable<ReplicaEvent>; health(): ReplicaHealth }

interface Parts {
  readonly id: NodeId
  readonly release: SimulatedRelease<AnySlices>
  readonly process: Process
  /** The clock on the protocol's timeline. */
  readonly scheduler: SchedulerLike
  readonly port: PeerPort
  readonly volume: Volume
  readonly disk: Storage
  readonly random: () => number
}

export const founders: ReadonlyArray<NodeId> = [1, 2, 3].map(nameOf)

/** A store with its autopilot, as `openStore` joins them, on a simulated disk and port. It is not started yet. */
export const replicaOf = ({ id, release, process, scheduler, port, volume, disk, random }: Parts): SimulatedReplica => {
  const write = (record: ClusterRecord): Observable<unknown> =>
    defer(() => {
      if (random() < 0.5) volume.record = record // A crash may come before or after the rename.
      return timer(whole(random, { min: 1, max: 30 }), scheduler).pipe(tap(() => (volume.record = record)))
    }).pipe(process.whileAlive())
  const autopilot = new Autopilot({
    id,
    cluster: 'rxraft',
    peers: new Map(founders.map((name) => [name, addressOf(name)])),
    mayFound: true,
    heals: null,
    healing: defaultHealing,
    port,
    storage: ownedBy(process, disk),
    record: { read: () => defer(() => [volume.record]), write },
    scheduler,
  })
  const { network, storage } = autopilot
  const snapshots = { everyEntries: oneOf(random, [10, 50, 1_000]) }
  const options = { snapshots, ...release, id, network, storage, random, scheduler: process.scheduler }
  const store = storeOver((given) => createRaft({ ...given, scheduler }), options)
  autopilot.steer({ ...store.raft, readIndex: partsOfStore(store).readIndex })
  return Object.assign(store, { event$: autopilot.events.event$, health: () => healthOf(autopilot, store.raft) })
}

/** The end of the process abandons the disk, also in the middle of a step. */
const ownedBy = (process: Process, disk: Storage): Storage => {
  const owned = (opened: OpenStorage): OpenStorage => ({
    ...opened,
    write: (batch) => defer(() => opened.write(batch)).pipe(process.whileAlive()),
    snapshots: { ...opened.snapshots, store: (piece) => defer(() => opened.snapshots.store(piece)).pipe(process.whileAlive()) },
  })
  return { open: () => defer(() => disk.open()).pipe(process.whileAlive(), map(owned)) }
}
