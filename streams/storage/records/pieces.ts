import { defer, EMPTY, expand, ignoreElements, map, type Observable } from 'rxjs'
import type { StoreSnapshot } from '../../../src/raft/effect.js'
import { InvariantViolation } from '../../../src/raft/error.js'
import type { SnapshotRef } from '../../../src/raft/ids.js'
import type { SnapshotStorage } from '../storage.js'
import { put, unseal } from './record.js'
import { pieceKey, type Records, remove, snapshots } from './records.js'

interface Kept {
  readonly offsets: number[]
  size: number
}

/** The snapshots of an open database. Each piece is a record, as it came. The offsets of the pieces are in memory. */
export class Pieces {
  private readonly kept = new Map<number, Kept>()

  constructor(
    private readonly records: Records,
    /** Turns an error of the database into one that says what to do, and lets nothing more be written. */
    private readonly guarded: <A>(writing: () => Observable<A>) => Observable<A>,
    private readonly damaged: (what: string) => unknown,
  ) {}

  get sizeBytes(): number {
    let sum = 0
    for (const { size } of this.kept.values()) sum += size
    return sum
  }

  get storage(): SnapshotStorage {
    return {
      store: (piece) => this.guarded(() => this.store(piece)),
      read: (ref, offset, maxBytes) => defer(() => this.read(ref, offset, maxBytes)),
      discard: (refs) => this.guarded(() => this.discard(refs)),
    }
  }

  /** Reads and checks the snapshot that the log points to, one piece after another. Fails if it is not whole. */
  adopt(ref: SnapshotRef, size: number): Observable<never> {
    const kept: Kept = { offsets: [], size: 0 }
    this.kept.set(ref, kept)
    const next$ = defer(() => this.pieces(ref, [kept.size])).pipe(
      map(([piece]) => {
        kept.offsets.push(kept.size)
        kept.size += piece!.length
        if (kept.size > size || (piece!.length === 0 && size > 0))
          throw this.damaged(`snapshot ${ref}, which ends elsewhere than at byte ${size}`)
      }),
    )
    return next$.pipe(
      expand(() => (kept.size < size ? next$ : EMPTY)),
      ignoreElements(),
    )
  }

  /** The bytes of the pieces that begin at `offsets`. */
  private pieces(ref: SnapshotRef, offsets: ReadonlyArray<number>): Observable<ReadonlyArray<Uint8Array>> {
    const keys = offsets.map((offset) => pieceKey(ref, offset))
    return this.records.get(keys).pipe(
      map((records) =>
        keys.map((key, i) => {
          const piece = unseal(key, records[i])
          if (piece === null) throw this.damaged(`snapshot ${ref} at byte ${offsets[i]!}`)
          return piece.payload
        }),
      ),
    )
  }

  private store({ ref, offset, data }: StoreSnapshot): Observable<never> {
    if (offset === 0) this.kept.set(ref, { offsets: [], size: 0 })
    const kept = this.kept.get(ref)
    if (kept?.size !== offset)
      throw new InvariantViolation('a piece of a snapshot continues the last one', `snapshot ${ref} at byte ${offset}`)
    // A snapshot without bytes has one empty piece.
    kept.offsets.push(offset)
    kept.size += data.length
    const piece = put(pieceKey(ref, offset), { write: 0, payload: data })
    return this.records.change(offset === 0 ? [remove(snapshots(ref, ref + 1)), piece] : [piece])
  }

  private discard(refs: ReadonlyArray<SnapshotRef>): Observable<never> {
    const here = refs.filter((ref) => this.kept.delete(ref))
    return this.records.change(here.map((ref) => remove(snapshots(ref, ref + 1))))
  }

  private read(ref: SnapshotRef, from: number, maxBytes: number): Observable<Uint8Array> {
    const { offsets, size } = this.kept.get(ref) ?? { offsets: [], size: -1 }
    if (from > size) throw new InvariantViolation('what is read of a snapshot is stored', `snapshot ${ref} from byte ${from}`)
    const to = Math.min(size, from + maxBytes)
    const needed = offsets.filter((offset, i) => offset < to && (offsets[i + 1] ?? size) > from)
    return this.pieces(ref, needed).pipe(
      map((pieces) => {
        const bytes = new Uint8Array(to - from)
        pieces.forEach((piece, i) => {
          const offset = needed[i]!
          bytes.set(piece.subarray(Math.max(0, from - offset), to - offset), Math.max(0, offset - from))
        })
        return bytes
      }),
    )
  }
}
