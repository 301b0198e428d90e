import { concat, defer, EMPTY, from, lastValueFrom, map, mergeMap, type Observable } from 'rxjs'
import { keptElsewhereText } from '../../src/dataKind.js'
import { encodeUtf8 } from '../../src/platform.js'
import type { StoreSnapshot } from '../../src/raft/effect.js'
import { type SnapshotRef, snapshotRef } from '../../src/raft/ids.js'
import type { StoredSnapshot } from '../../src/raft/state/snapshots.js'
import { isBytes, kindOf } from '../../src/options/kind.js'
import type { OpenStorage, SnapshotStorage } from '../storage/storage.js'
import type { Pieces } from './durableStateMachine.js'
import { stateMachineFailed } from './stateMachine.js'

export const keptElsewhere = encodeUtf8(keptElsewhereText)

/** True if a snapshot only says that the state machine has the state. */
export const isKeptElsewhere = (stored: Pick<SnapshotStorage, 'read'>, ref: SnapshotRef): Observable<boolean> =>
  from(stored.read(ref, 0, keptElsewhere.length + 1)).pipe(
    map((bytes) => bytes.length === keptElsewhere.length && bytes.every((byte, i) => byte === keptElsewhere[i])),
  )

/** The bytes of a state that is sent to followers are stored under the number of its snapshot and this one. */
export const copies = 2 ** 40

const readBytes = 1 << 20

/**
 * The snapshots of a server whose state machine keeps its state. A follower that needs one gets the state as it is when
 * the first piece is asked for. It may be newer than the snapshot, and the follower skips the commands that it
 * includes. The bytes go to the storage first, so a slow follower holds up nothing.
 */
export class KeptSnapshots implements SnapshotStorage {
  readonly #bases = new Map<SnapshotRef, StoreSnapshot['base']>()
  readonly #copied = new Map<SnapshotRef, StoredSnapshot>()

  constructor(
    private readonly stored: SnapshotStorage,
    { snapshot, log }: OpenStorage['recovered'],
    private readonly state: () => Pieces,
  ) {
    if (snapshot !== null) this.#bases.set(snapshot.ref, log.base)
  }

  store(piece: StoreSnapshot): ReturnType<SnapshotStorage['store']> {
    this.#bases.set(piece.ref, piece.base)
    return this.stored.store(piece)
  }

  read(ref: SnapshotRef, offset: number, maxBytes: number): Observable<Uint8Array> {
    const copy = this.#copied.get(ref)
    if (copy !== undefined) return from(this.stored.read(copy.ref, offset, maxBytes))
    return this.isKeptElsewhere(ref).pipe(
      mergeMap((isElsewhere) =>
        isElsewhere
          ? concat(
              defer(() => this.#copy(ref)),
              defer(() => this.read(ref, offset, maxBytes)),
            )
          : this.stored.read(ref, offset, maxBytes),
      ),
    )
  }

  sizeOf(ref: SnapshotRef): number | undefined {
    return this.#copied.get(ref)?.size
  }

  discard(refs: ReadonlyArray<SnapshotRef>): ReturnType<SnapshotStorage['discard']> {
    const all = refs.flatMap((ref) => [ref, ...(this.#copied.has(ref) ? [this.#copied.get(ref)!.ref] : [])])
    for (const ref of refs) {
      this.#bases.delete(ref)
      this.#copied.delete(ref)
    }
    return this.stored.discard(all)
  }

  isKeptElsewhere(ref: SnapshotRef): Observable<boolean> {
    return isKeptElsewhere(this.stored, ref)
  }

  /** The bytes of a snapshot that came from a leader. */
  async *pieces({ ref, size }: StoredSnapshot): AsyncGenerator<Uint8Array, void> {
    for (let offset = 0; offset < size;) {
      const piece = await lastValueFrom(from(this.stored.read(ref, offset, readBytes)))
      offset += piece.length
      yield piece
    }
  }

  /** Stores the present state as the bytes of snapshot `of`. */
  #copy(of: SnapshotRef): Observable<never> {
    const ref = snapshotRef(copies + of)
    const base = this.#bases.get(of)!
    const copying = async (): Promise<void> => {
      let offset = 0
      const store = async (data: Uint8Array, last: boolean): Promise<void> => {
        await lastValueFrom(from(this.stored.store({ _tag: 'StoreSnapshot', from: null, ref, base, offset, data, last })), {
          defaultValue: null,
        })
        offset += data.length
      }
      for await (const piece of this.state()) await store(checkedPiece(piece), false)
      await store(new Uint8Array(0), true)
      this.#copied.set(of, { ref, size: offset })
    }
    return defer(copying).pipe(mergeMap(() => EMPTY))
  }
}

/** A piece of a state. Throws a `StateMachineError` if it is no bytes. */
export const checkedPiece = (piece: unknown): Uint8Array => {
  if (isBytes(piece)) return piece
  throw noBytes(piece)
}

const noBytes = (piece: unknown): unknown =>
  stateMachineFailed(`The pieces of the state machine's \`read\` must be Uint8Arrays, not ${kindOf(piece)}.`)
