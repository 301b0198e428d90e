import { catchError, endWith, from, ignoreElements, mergeMap, type Observable, of, tap } from 'rxjs'
import type { RaftEvent } from '../../../../src/raft/event.js'
import type { LogIndex, SnapshotRef } from '../../../../src/raft/ids.js'
import type { StoredSnapshot } from '../../../../src/raft/state/snapshots.js'
import { KeptSnapshots } from '../../../stateMachine/keptSnapshots.js'
import type { SnapshotEffect } from '../../../storage/snapshotStore.js'
import type { SnapshotStorage } from '../../../storage/storage.js'
import { discarded, type Images } from './images.js'
import type { SnapshotSink } from './sendingImages.js'

/**
 * The follower's side of images. A state on disk checks a snapshot before that replaces the log, as one in
 * memory does. After a refusal the follower asks for the portable form. A leader on disk reads each row for that,
 * and so finds its own damage.
 */
export class ImageReceiver {
  private hasRefused = false
  /** The last snapshot that a leader has sent, until it is discarded. */
  private received: { readonly ref: SnapshotRef; readonly index: LogIndex } | null = null

  constructor(private readonly images: Images | undefined) {}

  /** The layout that this server takes now. Null: only the portable form. */
  layout(): string | null {
    return this.hasRefused ? null : (this.images?.layout() ?? null)
  }

  around(sink: SnapshotSink, storage: SnapshotStorage): SnapshotSink {
    return (effect$) =>
      effect$.pipe(
        tap((effect) => this.note(effect)),
        sink,
        mergeMap((event) => (event._tag === 'SnapshotStored' && this.isReceived(event) ? this.checked(event, storage) : of(event))),
        tap((event) => {
          if (event._tag === 'SnapshotRefused' && this.isReceived(event)) this.hasRefused = true
          if (event._tag === 'SnapshotStored' && this.isReceived(event)) this.hasRefused = false
        }),
      )
  }

  private isReceived({ ref }: { readonly ref: SnapshotRef }): boolean {
    return this.received?.ref === ref
  }

  private note(effect: SnapshotEffect): void {
    if (effect._tag === 'StoreSnapshot' && effect.from !== null) this.received = { ref: effect.ref, index: effect.base.index }
    if (effect._tag !== 'DiscardSnapshots' || !effect.refs.some((ref) => this.isReceived({ ref }))) return
    this.received = null
    this.images?.onDisk?.discard()
  }

  private checked(stored: RaftEvent & StoredSnapshot, storage: SnapshotStorage): Observable<RaftEvent> {
    const onDisk = this.images?.onDisk
    if (onDisk === undefined || !(storage instanceof KeptSnapshots)) return of(stored)
    const { ref, index } = this.received!
    return from(onDisk.check(this.whileReceived(stored, storage), index)).pipe(
      ignoreElements(),
      endWith(stored),
      catchError(() => of<RaftEvent>({ _tag: 'SnapshotRefused', ref })),
    )
  }

  /** A new term discards the snapshot, and then it must not be read. */
  private async *whileReceived(stored: StoredSnapshot, storage: KeptSnapshots): AsyncGenerator<Uint8Array, void> {
    for (const pieces = storage.pieces(stored); this.isReceived(stored);) {
      const next = await pieces.next()
      if (next.done === true) return
      yield next.value
    }
    throw discarded
  }
}
