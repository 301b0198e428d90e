import { either } from 'fp-ts'
import { defer, map, of, type Observable, type SchedulerLike } from 'rxjs'
import type { KvLimits } from '../../../src/kv/limits.js'
import { type SnapshotError, snapshotErrorMessage, snapshotPieces, snapshotReading } from '../../../src/kv/snapshot.js'
import type { Store } from '../../../src/kv/store.js'
import { logIndex } from '../../../src/raft/ids.js'
import { type Snapshot, stateMachineFailed } from '../../raft/stateMachine/stateMachine.js'
import { inTimeSlices } from '../../raft/stateMachine/inTimeSlices.js'
import { placeholderOf } from '../../raft/storage/streamedSnapshot.js'

/** The pieces that are joined before other work gets a turn. */
const piecesPerTimeSlice = 16

/**
 * Turns a store into a snapshot, a piece a turn. The store is an immutable value, so commands that are applied
 * meanwhile do not change the snapshot.
 */
export const snapshotOf = (store: Store, scheduler: SchedulerLike): Observable<Snapshot> =>
  inTimeSlices(scheduler, () => joining(snapshotPieces(store))).pipe(map((data) => ({ index: logIndex(store.appliedIndex), data })))

/**
 * A larger store is streamed, in pieces of `pieceBytes`. So it is never in the memory twice.
 */
const streamedFromBytes = 16 << 20
const pieceBytes = 2 << 20

/** The same for the storage of a server alone, since the bytes of a large store are only a placeholder. */
export const streamedSnapshotOf = (store: Store, scheduler: SchedulerLike): Observable<Snapshot> => {
  if (store.liveBytes + store.history.bytes < streamedFromBytes) return snapshotOf(store, scheduler)
  return defer(() => {
    const pieces = snapshotPieces(store)
    const next$ = inTimeSlices(scheduler, () => joining(pieces, pieceBytes)).pipe(map((data) => ({ data, last: data.length < pieceBytes })))
    const whole$ = snapshotOf(store, scheduler).pipe(map(({ data }) => data))
    return of({ index: logIndex(store.appliedIndex), data: placeholderOf({ next$, whole$ }) })
  })
}

/** The next pieces as one, until it has `enough` bytes. */
function* joining(source: Iterator<Uint8Array>, enough = Infinity): Generator<void, Uint8Array> {
  const pieces: Uint8Array[] = []
  let length = 0
  while (length < enough) {
    const next = source.next()
    if (next.done === true) break
    pieces.push(next.value)
    length += next.value.length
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
