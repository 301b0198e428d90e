import { defer, map, type Observable, of, type SchedulerLike } from 'rxjs'
import { logIndex } from '../../src/raft/ids.js'
import type { Snapshot } from '../storage/storage.js'
import { placeholderOf, type StreamedSnapshot } from '../storage/streamedSnapshot.js'
import { inTimeSlices } from './inTimeSlices.js'

/** A state that is an immutable value. So commands that are applied while it is written do not change its snapshot. */
export interface StateInPieces {
  readonly index: number
  /** About its size. */
  readonly bytes: number
  /** Its snapshot, from the beginning. Other work gets a turn after each piece. */
  readonly pieces: () => Iterator<Uint8Array>
}

/** The snapshot of a state, a piece a turn. */
export const wholeSnapshot = ({ index, pieces }: StateInPieces, scheduler: SchedulerLike): Observable<Snapshot> =>
  inTimeSlices(scheduler, () => joining(pieces())).pipe(map((data) => ({ index: logIndex(index), data })))

/** A larger state is streamed, in pieces of `pieceBytes`. So it is never in the memory twice. */
const streamedFromBytes = 16 << 20
export const pieceBytes = 2 << 20

/** The same for the storage of a server alone, since the bytes of a large state are only a placeholder. */
export const streamedSnapshot = (state: StateInPieces, scheduler: SchedulerLike): Observable<Snapshot> => {
  if (state.bytes < streamedFromBytes) return wholeSnapshot(state, scheduler)
  return defer(() => {
    const whole$ = wholeSnapshot(state, scheduler).pipe(map(({ data }) => data))
    return of({ index: logIndex(state.index), data: placeholderOf({ next$: nextPiece(state.pieces(), scheduler), whole$ }) })
  })
}

/** Each subscription joins the next of these pieces for the storage. */
export const nextPiece = (pieces: Iterator<Uint8Array>, scheduler: SchedulerLike): StreamedSnapshot['next$'] =>
  inTimeSlices(scheduler, () => joining(pieces, pieceBytes)).pipe(map((data) => ({ data, last: data.length < pieceBytes })))

/** The bytes that are joined before other work gets a turn. New memory is slow at its first use. */
const bytesPerTimeSlice = 1 << 20

/** The next pieces as one, until it has `enough` bytes. */
function* joining(source: Iterator<Uint8Array>, enough = Infinity): Generator<void, Uint8Array> {
  const pieces: Uint8Array[] = []
  let length = 0
  while (length < enough) {
    const next = source.next()
    if (next.done === true) break
    if (next.value.length > 0) pieces.push(next.value)
    length += next.value.length
    yield
  }
  if (length >= enough && pieces.length === 1) return pieces[0]!
  const whole = new Uint8Array(length)
  let [at, pausedAt] = [0, 0]
  for (const piece of pieces) {
    whole.set(piece, at)
    at += piece.length
    if (at - pausedAt < bytesPerTimeSlice) continue
    pausedAt = at
    yield
  }
  return whole
}
