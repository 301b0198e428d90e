import { defer, EMPTY, from, Observable, of, tap } from 'rxjs'
import type { HardState, SnapshotPointer, StoreSnapshot, Write } from '../../../src/raft/effect.js'
import { logFrom } from '../../../src/raft/state/chunkedLog.js'
import type { Entry } from '../../../src/raft/state/entry.js'
import type { Recovered } from '../../../src/raft/state/server.js'
import { memoryStorage } from '../../../streams/storage/memory/memoryStorage.js'
import type { OpenStorage, Storage } from '../../../streams/storage/storage.js'

const empty = memoryStorage(['n1', 'n2', 'n3']).stored()

/** A correct storage as people write one on a database, in small parts. A wrong one replaces a part. */
export class RowStorage implements Storage {
  readonly rows = new Map<number, Entry>()
  pieces: StoreSnapshot[] = []
  hardState: HardState = empty
  pointer: SnapshotPointer | null = null
  isLocked = false

  indexes = (): number[] => [...this.rows.keys()].sort((a, b) => a - b)
  put = (index: number, entry: Entry): unknown => this.rows.set(index, entry)
  remove = (indexes: number[]): void => indexes.forEach((index) => this.rows.delete(index))
  truncate = (from: number): void => this.remove([...this.rows.keys()].filter((index) => index >= from))
  vote = (hardState: HardState): unknown => (this.hardState = hardState)

  compact = (pointer: SnapshotPointer): void => {
    this.pointer = pointer
    this.remove([...this.rows.keys()].filter((index) => index <= pointer.base.index || !pointer.keepsSuffix))
  }

  write = ({ snapshot, hardState, truncateFrom, firstIndex, entries }: Write): void => {
    if (snapshot !== null) this.compact(snapshot)
    if (hardState !== null) this.vote(hardState)
    if (truncateFrom !== null) this.truncate(truncateFrom)
    entries.forEach((entry, i) => this.put(firstIndex + i, entry))
  }

  writeAll = (writes: Write[]): Observable<unknown> => from(writes).pipe(tap((write) => this.write(write)))

  store = (piece: StoreSnapshot): unknown => this.pieces.push(piece)
  piecesOf = (ref: number): StoreSnapshot[] => this.pieces.filter((piece) => piece.ref === ref)
  read = (ref: number, from: number, to: number): Uint8Array => Buffer.concat(this.piecesOf(ref).map(({ data }) => data)).subarray(from, to)
  discard = (ref: number): unknown => (this.pieces = this.pieces.filter((piece) => piece.ref !== ref))
  sweep = (): unknown => (this.pieces = this.piecesOf(this.pointer?.ref ?? 0))
  refuse = (): unknown => ({ _tag: 'Locked', message: 'Another server has it open.' })

  recover = (): Recovered => ({
    ...empty,
    ...this.hardState,
    log: logFrom(
      this.pointer?.base ?? empty.log.base,
      this.indexes().map((index) => this.rows.get(index)!),
    ),
    snapshot: this.pointer && { size: this.pointer.size, ref: this.pointer.ref },
  })

  open(): Observable<OpenStorage> {
    return new Observable((subscriber) => {
      if (this.isLocked) return subscriber.error(this.refuse())
      this.isLocked = true
      subscriber.add(() => (this.isLocked = false))
      this.sweep()
      subscriber.next({
        recovered: this.recover(),
        write: (batch) => defer(() => this.writeAll(batch.map(({ write }) => write))),
        snapshots: {
          store: (piece) => of(this.store(piece)),
          read: (ref, offset, maxBytes) => of(this.read(ref, offset, offset + maxBytes)),
          discard: (refs) => of(refs.map((ref) => this.discard(ref))),
        },
        sizeBytes: () => this.pieces.reduce((sum, { data }) => sum + data.length, 0),
        close: () => {
          subscriber.complete()
          return EMPTY
        },
      })
    })
  }
}
