import { defer, filter, map, type Observable, observeOn, repeat, type SchedulerLike, take, takeWhile, throwError, timeout } from 'rxjs'
import type { GrpcCall } from './grpc.js'
import { failure } from './status.js'

/** As long as a client may take nothing. What is sent stays in memory, and other clients may wait for it. */
const stallMs = 30_000

/** About so many bytes are in a piece of a long answer. */
export const pieceBytes = 1 << 20

/** Emits one piece a turn, while the client takes them. A piece is made when there is memory for it. */
export const whileTaken = <Piece>(
  pieces: Iterator<Piece, void>,
  { paused$, reserve }: Pick<GrpcCall, 'paused$' | 'reserve'>,
  scheduler: SchedulerLike,
): Observable<Piece> =>
  defer(() => reserve(pieceBytes)).pipe(
    map(() => pieces.next()),
    repeat({
      delay: () =>
        paused$.pipe(
          filter((isPaused) => !isPaused),
          take(1),
          timeout({ first: stallMs, scheduler, with: () => throwError(() => failure('Timeout')) }),
          observeOn(scheduler),
        ),
    }),
    takeWhile(({ done }) => done !== true),
    map(({ value }) => value as Piece),
  )
