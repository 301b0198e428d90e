import { concatMap, defer, map, type Observable, observeOn, of, type SchedulerLike, tap } from 'rxjs'
import { logIndex } from '../../../../src/raft/ids.js'
import type { Server } from '../../../../src/raft/state/server.js'
import type { MachineConfig, ReplicaState } from '../../../../src/products/store/log/replica.js'
import { streamedSnapshot } from '../../../stateMachine/snapshotInPieces.js'
import type { SnapshotStorage } from '../../../storage/storage.js'
import { createStoreMachine, type StoreMachine } from '../log/machine.js'
import type { IndexedSnapshots } from './indexedSnapshots.js'
import { readInPieces } from './readInPieces.js'
import type { Restart, RestartSnapshots } from './restartSnapshots.js'

export interface RestoringOptions {
  readonly snapshots: IndexedSnapshots
  readonly restarts: RestartSnapshots
  readonly server: () => Server
  readonly readBytes: SnapshotStorage['read']
  readonly onRestart: (restart: Restart) => void
}

const noBytes = new Uint8Array(0)

/**
 * A store's state machine that begins with the restart snapshot if there is one. It parses Raft's snapshot while that
 * is read, because Raft keeps the file only until the read has ended.
 */
export const restoringMachine = (config: MachineConfig, scheduler: SchedulerLike, options: RestoringOptions): StoreMachine => {
  const { snapshots, restarts, server, readBytes, onRestart } = options
  /** The replica between the read and the state machine's next run. */
  let parsed: ReplicaState | 'reading' | null = null
  let restoredIndex = 0

  const readRestartOr = (fallback$: Observable<ReplicaState>): Observable<ReplicaState> => {
    if (!restarts.isUnread) return fallback$
    return restarts.read(server(), config).pipe(
      tap((restart) => restart && onRestart(restart)),
      concatMap((restart) => (restart === null ? fallback$ : of(restart.replica))),
    )
  }
  const present$ = defer(() => of(machine.store$.value))

  const readStored: StoreMachine['readStored'] = (ref, size, index) => {
    const read = (offset: number, length: number): ReturnType<SnapshotStorage['read']> => readBytes(ref, offset, length)
    const stored$ = readInPieces({ size, read }, (reader) => snapshots.restore(reader, index, config), scheduler)
    parsed = 'reading'
    // A leader's snapshot may be older than the restart snapshot, and a state must never go back.
    return (restoredIndex > index ? present$ : readRestartOr(stored$)).pipe(
      map((replica) => {
        parsed = replica
        return noBytes
      }),
    )
  }

  const takeParsed = (): Observable<ReplicaState> => {
    const replica$ = parsed === null || parsed === 'reading' ? readRestartOr(present$) : of(parsed)
    parsed = null
    return replica$.pipe(
      observeOn(scheduler),
      tap((replica) => {
        restoredIndex = replica.appliedIndex
        snapshots.onUsed(replica)
      }),
    )
  }

  const machine: StoreMachine = createStoreMachine(config, scheduler, {
    write: (replica) => streamedSnapshot(snapshots.inPieces(replica), scheduler),
    read: takeParsed,
  })
  const isRestoring = (): boolean => parsed !== null || machine.isRestoring()

  /** The state machine takes no snapshot of a state that it has just read. But a full log needs that snapshot. */
  const isOnlyInRestartSnapshot = ({ appliedIndex }: ReplicaState, { log, lastApplied }: Server): boolean =>
    !isRestoring() && appliedIndex === restoredIndex && log.base.index < appliedIndex && appliedIndex <= lastApplied

  return {
    ...machine,
    readStored,
    isRestoring,
    mayHash$: snapshots.areHashesCompared$,
    stateMachine: (apply$, snapshot) =>
      machine.stateMachine(apply$, snapshot ?? (restarts.isUnread ? { index: logIndex(0), data: noBytes } : null)),
    take: () => (isOnlyInRestartSnapshot(machine.store$.value, server()) ? machine.write(machine.store$.value, scheduler) : machine.take()),
  }
}
