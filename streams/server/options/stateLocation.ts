import { defer, from, map, type Observable, type ObservableInput, type SchedulerLike } from 'rxjs'
import type { LogIndex, SnapshotRef } from '../../../src/raft/ids.js'
import type { Server } from '../../../src/raft/state/server.js'
import type { SnapshotPolicyOptions } from '../../sinks/snapshotPolicy.js'
import { durableParts } from '../../stateMachine/durableParts.js'
import type { StateMachine } from '../../stateMachine/stateMachine.js'
import { readingItsSnapshot } from '../../stateMachine/unreadSnapshot.js'
import type { Snapshot, SnapshotStorage, Storage } from '../../storage/storage.js'
import { isDurable, type RaftOptions } from './options.js'
import type { Warn } from '../life/warnings.js'

/** The parts of a server that depend on where its state machine keeps the state. */
export interface StateLocation<C, R> {
  readonly storage: Storage
  readonly stateMachine: StateMachine<C, R> | null
  readonly policy: Omit<SnapshotPolicyOptions, 'scheduler' | 'maxEveryBytes'>
  /** Reads a snapshot for the state machine. Left out: the server has no snapshots. */
  readonly readSnapshot?: (ref: SnapshotRef, size: number, index: LogIndex) => ObservableInput<Uint8Array>
  /** Reads a state that includes all entries up to the base of this server's log. */
  readonly readState: (server: Server, readPart?: ReadPart) => Observable<Snapshot>
}

/** Reads what a reader needs of a stored snapshot of this size. `readStart` emits at most that many of its bytes. */
export type ReadPart = (readStart: (maxBytes: number) => Observable<Uint8Array>, size: number) => Observable<Uint8Array>

const readAll: ReadPart = (readStart, size) => readStart(size)

/** Makes those parts. `opened` gives the snapshots of the storage, once that is open. */
export type Locate = <C, R>(
  options: {
    readonly storage: Storage
    readonly stateMachine: RaftOptions<C, R>['stateMachine']
    readonly snapshots: RaftOptions['snapshots']
  },
  server: {
    readonly state$: Observable<Server>
    readonly scheduler: SchedulerLike
    readonly opened: () => SnapshotStorage
    readonly warn: Warn
  },
) => StateLocation<C, R>

/** For a state machine that is a function, or for none. The snapshots in the storage hold the state. */
export const inMemory: Locate = ({ storage, stateMachine, snapshots }, { opened }) => {
  const readSnapshot = (ref: SnapshotRef, size: number): ObservableInput<Uint8Array> => opened().read(ref, 0, size)
  const readState = ({ log, snapshots: { current } }: Server, readPart = readAll): Observable<Snapshot> =>
    defer(() => readPart((maxBytes) => from(readSnapshot(current!.ref, maxBytes)), current!.size)).pipe(
      map((data) => ({ index: log.base.index, data })),
    )
  return {
    storage,
    readState,
    stateMachine: typeof stateMachine === 'function' ? stateMachine : null,
    policy: { ...snapshots, isTrailing: false },
    ...(snapshots !== undefined && { readSnapshot: snapshots.readStored ?? readSnapshot }),
  }
}

/** For any state machine. A durable one keeps the state on its own disk. */
export const inMemoryOrOnDisk: Locate = (options, server) => {
  const { storage, stateMachine, snapshots } = options
  if (stateMachine === undefined) return inMemory(options, server)
  if (!isDurable(stateMachine)) return inMemory({ ...options, stateMachine: readingItsSnapshot(stateMachine) }, server)
  const { take, readState, ...parts } = durableParts(storage, stateMachine, server.state$, server.scheduler)
  return { ...parts, readState: ({ log }) => readState(log.base.index), policy: { ...snapshots, take, isTrailing: true } }
}
