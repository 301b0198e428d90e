import {
  catchError,
  concat,
  defer,
  EMPTY,
  from,
  ignoreElements,
  map,
  mergeMap,
  Observable,
  type ObservableInput,
  of,
  type OperatorFunction,
} from 'rxjs'
import { contentIn } from '../../src/raft/annotated.js'
import { absurd } from '../../src/absurd.js'
import type { DiscardSnapshots, ReadChunk, StoreSnapshot } from '../../src/raft/effect.js'
import type { RaftEvent } from '../../src/raft/event.js'
import type { Snapshot, SnapshotStorage } from './storage.js'
import type { SnapshotRef } from '../../src/raft/ids.js'
import { type StorePiece, takeStream } from './streamedSnapshot.js'

/** The effects that concern the snapshots of a storage. */
export type SnapshotEffect = StoreSnapshot | ReadChunk | DiscardSnapshots

/**
 * Completes for a snapshot that the state machine can begin with; fails for any other.
 *
 * @example
 * const check: SnapshotCheck = ({ data }) => (data[0] === 1 ? EMPTY : throwError(() => new Error('not of version 1')))
 * createRaft({ id: 'n1', network, storage, snapshots: { check } })
 */
export type SnapshotCheck = (snapshot: Snapshot) => ObservableInput<unknown>

/**
 * Stores and reads snapshots (§7), one call at a time, in order, beside the log's writes.
 *
 *   effects  --s--r----l-----     s: a piece to store, l: the last one, r: a chunk to read
 *   storing  --^--!----^--!--
 *   reading  -----^--!-------
 *   events   -----S-R-----L--     S: ChunkStored, R: ChunkRead, L: SnapshotStored
 *
 * Bounded by the core: one own snapshot, one from a leader, one chunk for each follower. An error of the disk is final.
 * With `check`, a leader's complete snapshot is read once. If `check` fails for it, the answer is `SnapshotRefused`.
 *
 * @example
 * const stored = (effect$: Observable<SnapshotEffect>, snapshots: SnapshotStorage) =>
 *   effect$.pipe(snapshotStore(snapshots)) // ChunkStored, SnapshotStored, ChunkRead
 */
export const snapshotStore =
  (storage: SnapshotStorage, check: SnapshotCheck | null = null): OperatorFunction<SnapshotEffect, RaftEvent> =>
  (effect$) =>
    new Observable<RaftEvent>((subscriber) => {
      const queue: (SnapshotEffect | Streaming)[] = []
      /** The snapshots that are being streamed. One that the core discards is given up. */
      const streaming = new Set<SnapshotRef>()
      let busy = false

      // The next piece waits at the end of the queue, so that followers get their chunks meanwhile.
      const call = (next: SnapshotEffect | Streaming): Observable<RaftEvent> => {
        if (next._tag !== 'Streaming') return ask(storage, next, check)
        return streaming.has(next.effect.ref) ? next.stream(next.effect, call, (effect) => queue.push({ ...next, effect })) : EMPTY
      }

      // A loop, not a recursion, as in `groupCommit`: a storage may answer at once.
      const work = (): void => {
        while (queue.length > 0 && !busy && !subscriber.closed) {
          busy = true
          let returned = false
          const effect = queue.shift()!
          const done = (): void => {
            busy = false
            if (returned) work()
          }
          subscriber.add(
            defer(() => call(effect)).subscribe({
              next: (event) => subscriber.next(event),
              error: (error: unknown) => subscriber.error(error),
              complete: done,
            }),
          )
          returned = true
        }
      }

      subscriber.add(
        effect$.subscribe({
          next: (effect) => {
            const stream = effect._tag === 'StoreSnapshot' ? takeStream(effect.data) : undefined
            if (effect._tag === 'DiscardSnapshots') for (const ref of effect.refs) streaming.delete(ref)
            if (stream === undefined || effect._tag !== 'StoreSnapshot') queue.push(effect)
            else {
              streaming.add(effect.ref)
              queue.push({ _tag: 'Streaming', effect, stream })
            }
            if (!busy) work()
          },
          error: (error: unknown) => subscriber.error(error),
        }),
      )
    })

/** The rest of a streamed snapshot, from the `offset` of its effect on. */
interface Streaming {
  readonly _tag: 'Streaming'
  readonly effect: StoreSnapshot
  readonly stream: StorePiece
}

/** The events that answer `effect` when it is done. */
const ask = (storage: SnapshotStorage, effect: SnapshotEffect, check: SnapshotCheck | null): Observable<RaftEvent> => {
  switch (effect._tag) {
    case 'StoreSnapshot':
      return concat(
        from(storage.store(effect)).pipe(ignoreElements()),
        defer(() => stored(storage, effect, check)),
      )
    case 'ReadChunk': {
      const { peer, ref, offset, maxBytes } = effect
      return from(storage.read(ref, offset, maxBytes)).pipe(
        map((data): RaftEvent => {
          const size = storage.sizeOf?.(ref)
          return { _tag: 'ChunkRead', peer, ref, offset, data, ...(size !== undefined && { size }) }
        }),
      )
    }
    case 'DiscardSnapshots':
      return from(storage.discard(effect.refs)).pipe(ignoreElements())
    default:
      return absurd(effect)
  }
}

const stored = (
  storage: SnapshotStorage,
  { from: leader, ref, base, offset, data, last }: StoreSnapshot,
  check: SnapshotCheck | null,
): Observable<RaftEvent> => {
  const end = offset + data.length
  if (!last) return of({ _tag: 'ChunkStored', ref, offset: end })
  const isWhole: RaftEvent = { _tag: 'SnapshotStored', ref, size: end }
  if (leader === null || check === null) return of(isWhole)
  return from(storage.read(ref, 0, end)).pipe(
    mergeMap((whole) =>
      concat(defer(() => check({ index: base.index, data: contentIn(whole) })).pipe(ignoreElements()), of(isWhole)).pipe(
        catchError(() => of<RaftEvent>({ _tag: 'SnapshotRefused', ref })),
      ),
    ),
  )
}
