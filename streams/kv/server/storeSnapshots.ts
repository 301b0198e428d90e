import { either } from 'fp-ts'
import { map, type Observable, type SchedulerLike } from 'rxjs'
import type { KvLimits } from '../../../src/kv/limits.js'
import { type SnapshotError, snapshotErrorMessage, snapshotPieces, snapshotReading } from '../../../src/kv/snapshot.js'
import type { Store } from '../../../src/kv/store.js'
import { logIndex } from '../../../src/raft/ids.js'
import { type Snapshot, stateMachineFailed } from '../../raft/stateMachine/stateMachine.js'
import { inTimeSlices } from '../../raft/stateMachine/inTimeSlices.js'

/** The pieces that are joined before other work gets a turn. */
const piecesPerTimeSlice = 16

/**
 * Turns a store into a snapshot, a piece a turn. The store is an immutable value, so commands that are applied
 * meanwhile do not change the snapshot.
 */
export const snapshotOf = (store: Store, scheduler: SchedulerLike): Observable<Snapshot> =>
  inTimeSlices(scheduler, () => encoding(store)).pipe(map((data) => ({ index: logIndex(store.appliedIndex), data })))

function* encoding(store: Store): Generator<void, Uint8Array> {
  const pieces: Uint8Array[] = []
  let length = 0
  for (const piece of snapshotPieces(store)) {
    pieces.push(piece)
    length += piece.length
    yield
  }
  const whole = new Uint8Array(length)
  let at = 0
  for (const [i, piece] of pieces.entries()) {
    whole.set(piece, at)
    at += piece.length
    if ((i + 1) % piecesPerTimeSlice === 0) yield
  }
  return whole
}

/**
 * The store in a snapshot, read some hundred records a turn. It may have later commands than the snapshot says: a
 * leader whose state is on disk sends it as it is. Fails with a `StateMachineError` that says what is wrong.
 */
export const storeOf = ({ data }: Snapshot, limits: Partial<KvLimits>, scheduler: SchedulerLike): Observable<Store> =>
  inTimeSlices(scheduler, () => snapshotReading(data, limits)).pipe(
    map(
      either.getOrElse((error: SnapshotError): Store => {
        throw unfit(error)
      }),
    ),
  )

/** The error of a state machine that was given no valid snapshot. */
export const unfit = (error: SnapshotError): unknown => stateMachineFailed(snapshotErrorMessage(error), error)
