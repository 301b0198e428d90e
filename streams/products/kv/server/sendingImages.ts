import {
  defer,
  EMPTY,
  filter,
  from,
  groupBy,
  ignoreElements,
  map,
  merge,
  mergeMap,
  type Observable,
  observeOn,
  of,
  type OperatorFunction,
  type SchedulerLike,
  share,
  shareReplay,
  Subject,
  switchMap,
  take,
  takeUntil,
  takeWhile,
  tap,
  timer,
} from 'rxjs'
import { layoutBytes, layoutOf } from '../../../../src/products/kv/image.js'
import type { KvStore } from '../../../../src/products/kv/store.js'
import type { ReadChunk } from '../../../../src/raft/effect.js'
import type { RaftEvent } from '../../../../src/raft/event.js'
import { type NodeId, type SnapshotRef, snapshotRef } from '../../../../src/raft/ids.js'
import { isSilent } from '../../../../src/raft/rules/checkQuorum.js'
import type { LogBase } from '../../../../src/raft/state/log.js'
import type { Server } from '../../../../src/raft/state/server.js'
import { copies, KeptSnapshots } from '../../../stateMachine/keptSnapshots.js'
import { nextPiece } from '../../../stateMachine/snapshotInPieces.js'
import { refuse } from '../../../storage/refuse.js'
import type { SnapshotEffect } from '../../../storage/snapshotStore.js'
import type { SnapshotStorage, StorageError } from '../../../storage/storage.js'
import { placeholderOf } from '../../../storage/streamedSnapshot.js'
import type { Images } from './images.js'
import { streamedSnapshotOf } from './storeSnapshots.js'

export type SnapshotSink = OperatorFunction<SnapshotEffect, RaftEvent>

export interface SendingOptions {
  readonly images: Images | undefined
  readonly store$: Observable<KvStore>
  readonly server: () => Server
  /** True if the present store may become an image. */
  readonly makesImage: () => boolean
  /** Asks a follower which layout it takes. Emits the answer, if one comes. */
  readonly askLayout: (peer: NodeId) => Observable<unknown>
  readonly scheduler: SchedulerLike
}

/**
 * Sends each follower a snapshot in a form that it takes. Before the first chunk of an image, the leader asks for the
 * follower's layout. If the storage has another form, it gets a copy of the present store, and the chunks come from
 * there.
 *
 *   ReadChunk  -0-----------1----
 *   ask        -?--!-------------
 *   copy       ----^----|--------     only if the form differs
 *   ChunkRead  ----------0---1---
 */
export const sendingImages =
  (sink: SnapshotSink, storage: SnapshotStorage, options: SendingOptions): SnapshotSink =>
  (effect$) =>
    defer(() => new Sender(sink, storage, options).run(effect$))

type Form = 'portable' | 'image'

/** A copy has the number of its snapshot, plus a multiple of `copies`. `KeptSnapshots` uses the first multiple. */
const copyOf = (ref: SnapshotRef, form: Form): SnapshotRef => snapshotRef(ref + (form === 'image' ? 2 : 3) * copies)

const askEveryMs = 500
/** A follower that answers heartbeats, but none of so many questions, gets the portable form. */
const maxQuestions = 6

/** A snapshot that some follower needs. */
interface Needed {
  /** What each follower gets, and from where. */
  readonly sources: Map<NodeId, { readonly form: Form; readonly ref: SnapshotRef }>
  /** Each emits when that copy is stored. */
  readonly copies: Map<SnapshotRef, Observable<unknown>>
  readonly sizes: Map<SnapshotRef, number>
  readonly ended$: Subject<void>
}

class Sender {
  private readonly needed = new Map<SnapshotRef, Needed>()
  private readonly toSink$ = new Subject<SnapshotEffect>()
  private readonly fromSink$: Observable<RaftEvent>
  private readonly firstChunk$ = new Subject<ReadChunk>()

  constructor(
    sink: SnapshotSink,
    private readonly storage: SnapshotStorage,
    private readonly options: SendingOptions,
  ) {
    this.fromSink$ = this.toSink$.pipe(sink, share())
  }

  run(effect$: Observable<SnapshotEffect>): Observable<RaftEvent> {
    const choosing$ = this.firstChunk$.pipe(
      groupBy(({ peer }) => peer),
      mergeMap(switchMap((chunk: ReadChunk) => this.choose(chunk))),
    )
    const routing$ = effect$.pipe(tap((effect) => this.route(effect)))
    return merge(this.fromSink$.pipe(mergeMap((event) => this.forCore(event))), merge(choosing$, routing$).pipe(ignoreElements())).pipe(
      tap({ finalize: () => this.needed.forEach(({ ended$ }) => ended$.next()) }),
    )
  }

  private route(effect: SnapshotEffect): void {
    if (effect._tag === 'StoreSnapshot') return this.toSink$.next(effect)
    if (effect._tag === 'DiscardSnapshots') return this.toSink$.next({ ...effect, refs: effect.refs.flatMap((ref) => this.end(ref)) })
    const source = this.needed.get(effect.ref)?.sources.get(effect.peer)
    // A follower may have chunks of the former form. So the form changes only if it says that it takes no image.
    if (source === undefined || (source.form === 'image' && effect.offset === 0)) this.firstChunk$.next(effect)
    else this.toSink$.next({ ...effect, ref: source.ref })
  }

  /** The core knows no copies. */
  private forCore(event: RaftEvent): ReadonlyArray<RaftEvent> {
    if (!('ref' in event) || event.ref < copies) return [event]
    const ref = snapshotRef(event.ref % copies)
    const size = this.needed.get(ref)?.sizes.get(event.ref)
    return event._tag === 'ChunkRead' && size !== undefined ? [{ ...event, ref, size }] : []
  }

  /** Gives a snapshot and its copies. */
  private end(ref: SnapshotRef): ReadonlyArray<SnapshotRef> {
    const needed = this.needed.get(ref)
    this.needed.delete(ref)
    needed?.ended$.next()
    return [ref, ...(needed?.copies.keys() ?? [])]
  }

  private choose(chunk: ReadChunk): Observable<unknown> {
    const { peer, ref } = chunk
    const needed: Needed = this.needed.get(ref) ?? { sources: new Map(), copies: new Map(), sizes: new Map(), ended$: new Subject() }
    this.needed.set(ref, needed)
    const send = (form: Form, stored: Form): Observable<unknown> =>
      (form === stored ? of(ref) : this.copy(chunk, form, needed)).pipe(
        tap((source) => {
          needed.sources.set(peer, { form, ref: source })
          this.toSink$.next({ ...chunk, ref: source })
        }),
      )
    return this.formsOf(ref).pipe(
      mergeMap(({ stored, layout }) =>
        layout === null
          ? send(stored, stored)
          : this.layoutAt(chunk, needed.sources.has(peer)).pipe(mergeMap((its) => send(its === layout ? 'image' : 'portable', stored))),
      ),
      takeUntil(needed.ended$),
    )
  }

  /** The form in which the storage gives a snapshot, and the layout of the image that a follower can get. */
  private formsOf(ref: SnapshotRef): Observable<{ readonly stored: Form; readonly layout: string | null }> {
    const { storage } = this
    const { images, makesImage } = this.options
    return (storage instanceof KeptSnapshots ? storage.isKeptElsewhere(ref) : of(false)).pipe(
      mergeMap((isElsewhere) => {
        if (isElsewhere) return of({ stored: 'portable', layout: images?.onDisk && makesImage() ? images.layout() : null } as const)
        return from(storage.read(ref, 0, layoutBytes)).pipe(
          map(layoutOf),
          map((layout) => ({ stored: layout === null ? 'portable' : 'image', layout }) as const),
        )
      }),
    )
  }

  /** Asks as long as the follower needs the snapshot. One that is down causes no copy. */
  private layoutAt(chunk: ReadChunk, hasAnswered: boolean): Observable<unknown> {
    const { server, askLayout, scheduler } = this.options
    return timer(0, askEveryMs, scheduler).pipe(
      map(() => this.baseOf(chunk)),
      takeWhile((base) => base !== null),
      filter(() => {
        const { role } = server()
        return role._tag === 'Leader' && role.followers.some((one) => one.id === chunk.peer && !isSilent(one))
      }),
      mergeMap((_, asked) => (hasAnswered || asked < maxQuestions ? askLayout(chunk.peer) : of(null))),
      take(1),
      observeOn(scheduler),
    )
  }

  /** Null if the follower does not get that snapshot any more. */
  private baseOf({ peer, ref }: ReadChunk): LogBase | null {
    const { role } = this.options.server()
    const sending = role._tag === 'Leader' ? role.sending(peer) : undefined
    return sending?.snapshot.ref === ref ? sending.base : null
  }

  /** Emits the number of the copy when it is stored. All followers share it. */
  private copy(chunk: ReadChunk, form: Form, needed: Needed): Observable<SnapshotRef> {
    const [ref, base] = [copyOf(chunk.ref, form), this.baseOf(chunk)]
    if (base === null) return EMPTY
    const size$ = this.fromSink$.pipe(mergeMap((event) => (event._tag === 'SnapshotStored' && event.ref === ref ? [event.size] : [])))
    const storing$ = this.options.store$.pipe(
      // A new leader may still be reading that snapshot.
      filter(({ appliedIndex }) => appliedIndex >= base.index),
      take(1),
      mergeMap((store) => this.bytesOf(store, form)),
      tap((data) => this.toSink$.next({ _tag: 'StoreSnapshot', from: null, ref, base, offset: 0, data, last: true })),
      ignoreElements(),
    )
    const stored$ =
      needed.copies.get(ref) ??
      merge(size$, storing$).pipe(
        take(1),
        tap((size) => needed.sizes.set(ref, size)),
        takeUntil(needed.ended$),
        shareReplay({ bufferSize: 1, refCount: false }),
      )
    needed.copies.set(ref, stored$)
    return stored$.pipe(map(() => ref))
  }

  private bytesOf(store: KvStore, form: Form): Observable<Uint8Array> {
    const { images, scheduler } = this.options
    if (images?.onDisk === undefined) return streamedSnapshotOf(store, scheduler).pipe(map(({ data }) => data))
    const pieces$ = form === 'image' ? images.onDisk.pieces$ : images.onDisk.portable$
    return pieces$.pipe(map((pieces) => placeholderOf({ next$: nextPiece(pieces, scheduler), whole$: refuse(noSpace) })))
  }
}

const noSpace: StorageError = {
  _tag: 'StorageFull',
  message: 'The disk has no space for the copy of the store that a follower needs. Free space, then start the server again.',
}
