import { either } from 'fp-ts'
import { map, type Observable, type SchedulerLike } from 'rxjs'
import { layoutOf } from '../../../../src/products/kv/image.js'
import type { KvLimits } from '../../../../src/products/kv/limits.js'
import { blocksLayout } from '../../../../src/products/kv/packed/imageWriting.js'
import { type SnapshotError, snapshotErrorMessage, snapshotPieces, snapshotReading } from '../../../../src/products/kv/snapshot.js'
import type { KvStore } from '../../../../src/products/kv/store.js'
import { stateMachineFailed } from '../../../stateMachine/stateMachine.js'
import { inTimeSlices } from '../../../stateMachine/inTimeSlices.js'
import { type StateInPieces, streamedSnapshot, wholeSnapshot } from '../../../stateMachine/snapshotInPieces.js'
import type { Snapshot } from '../../../storage/storage.js'
import { bytesOf } from './images.js'

export const inPieces = (store: KvStore): StateInPieces => ({
  index: store.appliedIndex,
  bytes: bytesOf(store),
  pieces: () => snapshotPieces(store),
})

export const snapshotOf = (store: KvStore, scheduler: SchedulerLike): Observable<Snapshot> => wholeSnapshot(inPieces(store), scheduler)

/** The same for the storage of a server alone. */
export const streamedSnapshotOf = (store: KvStore, scheduler: SchedulerLike): Observable<Snapshot> =>
  streamedSnapshot(inPieces(store), scheduler)

/**
 * The store in a snapshot, read some hundred records a turn. It may have later commands than the snapshot says: a
 * leader whose state is on disk sends it as it is. Fails with a `StateMachineError` that says what is wrong.
 */
export const storeOf = ({ data }: Pick<Snapshot, 'data'>, limits: Partial<KvLimits>, scheduler: SchedulerLike): Observable<KvStore> =>
  inTimeSlices(scheduler, () => {
    if ((layoutOf(data) ?? blocksLayout) !== blocksLayout) throw ofDatabase()
    return snapshotReading(data, limits)
  }).pipe(
    map(
      either.getOrElse((error: SnapshotError): KvStore => {
        throw unfit(error)
      }),
    ),
  )

/** The error of a state machine that was given no valid snapshot. */
export const unfit = (error: SnapshotError): unknown => stateMachineFailed(snapshotErrorMessage(error), error)

const ofDatabase = (): unknown =>
  stateMachineFailed('The snapshot is the image of a store on disk: start this server with `--state disk`, or with `diskState`.')
