import { catchError, concat, defer, EMPTY, mergeMap, type Observable, of, throwError } from 'rxjs'
import { encodeUtf8 } from '../../src/platform.js'
import type { DiscardSnapshots, StoreSnapshot } from '../../src/raft/effect.js'
import type { RaftEvent } from '../../src/raft/event.js'
import type { StorageError } from './storage.js'

/** The bytes of a large state, which are made while they are stored. So the state is never in the memory twice. */
export interface StreamedSnapshot {
  /** Emits the next piece, and whether it is the last. */
  readonly next$: Observable<{ readonly data: Uint8Array; readonly last: boolean }>
  /** Emits all bytes at once. */
  readonly whole$: Observable<Uint8Array>
}

/** Stores the next piece of a snapshot, and gives `goOn` the effect for the rest. `perform` calls the storage. */
export type StorePiece = (
  effect: StoreSnapshot,
  perform: (effect: StoreSnapshot | DiscardSnapshots) => Observable<RaftEvent>,
  goOn: (rest: StoreSnapshot) => void,
) => Observable<RaftEvent>

/** On a full disk the snapshot begins again, in one piece: only for that does a storage wait until it has space. */
const storePieceOf =
  (stream: StreamedSnapshot): StorePiece =>
  (effect, perform, goOn) => {
    const whole$ = concat(
      defer(() => perform({ _tag: 'DiscardSnapshots', refs: [effect.ref], after: null })),
      stream.whole$.pipe(mergeMap((data) => perform({ ...effect, offset: 0, data }))),
    )
    return stream.next$.pipe(
      mergeMap(({ data, last }) => perform({ ...effect, data, last })),
      mergeMap((event) => {
        if (event._tag !== 'ChunkStored') return of(event)
        goOn({ ...effect, offset: event.offset })
        return EMPTY
      }),
      catchError((error: unknown) => ((error as Partial<StorageError> | null)?._tag === 'StorageFull' ? whole$ : throwError(() => error))),
    )
  }

/** A stream brings the code that stores it, so a bundle without streams has none of that. */
const streams = new WeakMap<Uint8Array, StorePiece>()

const placeholderText = 'rxraft: the bytes of this snapshot are made while they are being stored'

/** Bytes that stand for this snapshot. The core passes them on without a look. */
export const placeholderOf = (snapshot: StreamedSnapshot): Uint8Array => {
  const placeholder = encodeUtf8(placeholderText)
  streams.set(placeholder, storePieceOf(snapshot))
  return placeholder
}

export const streamBehind = (data: Uint8Array): StorePiece | undefined => streams.get(data)

/** The same, for the storage. A recorder may keep the placeholder, and that must not keep the state. */
export const takeStream = (data: Uint8Array): StorePiece | undefined => {
  const snapshot = streams.get(data)
  streams.delete(data)
  return snapshot
}
