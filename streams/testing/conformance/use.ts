import { AsyncSubject, defaultIfEmpty, from, lastValueFrom, type Observable, type ObservableInput, Subscription } from 'rxjs'
import type { Persist, SnapshotPointer } from '../../../src/raft/effect.js'
import { snapshotRef } from '../../../src/raft/ids.js'
import type { OpenStorage } from '../../storage/storage.js'
import { piecesOf } from './values.js'

/* Uses a storage as a server does, with each step as a promise. */

export const done = (source: ObservableInput<unknown>): Promise<unknown> => lastValueFrom(from(source).pipe(defaultIfEmpty(null)))

export interface Opened<Open> {
  readonly open: Open
  /** Abandons it, as a crash would. */
  readonly abandon: () => void
  /** Fails if the storage does, while it is open. */
  readonly failure$: Observable<never>
}

export const opened = <Open = OpenStorage>(storage: { open(): ObservableInput<Open> }): Promise<Opened<Open>> =>
  new Promise((resolve, reject) => {
    const lifetime = new Subscription()
    const abandon = (): void => lifetime.unsubscribe()
    const failure$ = new AsyncSubject<never>()
    failure$.subscribe({ error: reject })
    const error = (error: unknown): void => failure$.error(error)
    lifetime.add(from(storage.open()).subscribe({ next: (open) => resolve({ open, abandon, failure$ }), error }))
  })

/** Stores it in pieces, one after another, as `streams/storage/snapshotStore.ts` does. */
export const store = async ({ snapshots }: OpenStorage, pointer: SnapshotPointer, pieceBytes?: number): Promise<void> => {
  for (const piece of piecesOf(pointer, pieceBytes)) await done(snapshots.store(piece))
}

/** Handles one batch as a server does: stores its snapshots before, and discards replaced ones after. */
export const perform = async (open: OpenStorage, batch: ReadonlyArray<Persist>): Promise<void> => {
  const pointers = batch.flatMap(({ write: { snapshot } }) => (snapshot === null ? [] : [snapshot]))
  for (const pointer of pointers) await store(open, pointer, 1 + ((pointer.ref * 97) % 700) + (pointer.size >> 4))
  await done(open.write(batch))
  const last = pointers.at(-1)?.ref
  if (last !== undefined) await done(open.snapshots.discard(Array.from({ length: last - 1 }, (_, i) => snapshotRef(i + 1))))
}

/** The bytes of a stored snapshot. */
export const bytesOf = ({ snapshots }: OpenStorage, ref: number, size: number, offset = 0): Promise<Uint8Array> =>
  lastValueFrom(from(snapshots.read(snapshotRef(ref), offset, size)))
