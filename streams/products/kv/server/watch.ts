import { EMPTY, interval, map, Observable, of, type SchedulerLike, type Subscriber, type Subscription, take } from 'rxjs'
import { visibleIn } from '../../../../src/products/kv/division/state.js'
import { nextRevision, type Revision, revision } from '../../../../src/products/kv/ids.js'
import type { KeyRange } from '../../../../src/products/service/key.js'
import { type KeyChange, sizeOfChange } from '../../../../src/products/kv/keyValue.js'
import type { KvStore } from '../../../../src/products/kv/store.js'
import { having, optional, record, whole } from '../../../../src/options/checks.js'
import { checked } from '../../../../src/options/given.js'
import type { Turns } from '../../../base/rx/inTurn.js'
import { type WatchEnd, WatchError } from '../watchError.js'
import { RevisionReader } from './revisionReader.js'

/** All that one revision changed within the range of a watch; with `joinBytes`, perhaps several. */
export interface Changes {
  /** All changes up to and including this revision have been sent. */
  readonly revision: Revision
  /** Empty for a keep-alive, after `progressMs`. */
  readonly changes: ReadonlyArray<KeyChange>
}

/**
 * The options of a watch.
 *
 * @example
 * const [paused$, asked$] = [new BehaviorSubject(false), new Subject()]
 * const range = kv.withPrefix(kv.key('users/'))
 * kvServer.watch({ range, fromRevision: kv.revision(2), paused$, maxBehind: 1_000, progressMs: 5_000, asked$, joinBytes: 1 << 20 })
 * paused$.next(true) // it reads on after paused$.next(false)
 */
export interface WatchOptions {
  /** The keys whose changes it emits, such as `kv.withPrefix(kv.key('users/'))`. */
  readonly range: KeyRange
  /** The first revision to emit, in the past or the future. Default: the next one. */
  readonly fromRevision?: Revision
  /** True pauses the watch, false continues it. Use it if the reader has a buffer of its own. Default: never paused. */
  readonly paused$?: Observable<boolean>
  /** The most revisions that may pass while it is paused; the next one ends it with `TooSlow`. Default 10,000. */
  readonly maxBehind?: number
  /**
   * Emits the position without changes: once when the first revision is known, then at this interval unless it is
   * paused, and when a part of the store goes to another group. Default: never.
   */
  readonly progressMs?: number
  /** When this emits, the watch reads on at once and then emits its position, unless it is paused. Default: never. */
  readonly asked$?: Observable<unknown>
  /**
   * Emits the changes of several revisions together, if they are there at the same time, until they have about so many
   * bytes. Default 0: each revision alone.
   */
  readonly joinBytes?: number
}

const checks = {
  range: record,
  fromRevision: optional(whole(0)),
  paused$: having('subscribe'),
  maxBehind: whole(),
  progressMs: optional(whole()),
  asked$: having('subscribe'),
  joinBytes: whole(0),
}

/**
 * The changes of the store within a range, from a revision on: first the past, then the present. The history of the
 * store is the only buffer, and a watch keeps only the revision that it reads next. So there is no gap, no change comes
 * twice, and a slow reader needs no memory. If a revision is compacted away before the watch has read it, the watch
 * fails with `Compacted`. Throws `InvalidOption`.
 *
 *   store$      4--5--6---8     4 and 6 changed other keys
 *   watch from  3 4 5: ---5-----(78)
 */
export const watchStore = (store$: Observable<KvStore>, scheduler: SchedulerLike, options: WatchOptions): Observable<Changes> => {
  const next$ = store$.pipe(map(({ revision }) => nextRevision(revision)))
  return watchFrom(options.fromRevision === undefined ? next$ : of(options.fromRevision), store$, scheduler, options)
}

/**
 * The same, from the first revision that `first$` emits. Until then the watch emits nothing. While it may be far
 * behind, it reads in the turns of `catchingUp`.
 */
export const watchFrom = (
  first$: Observable<Revision>,
  store$: Observable<KvStore>,
  scheduler: SchedulerLike,
  options: WatchOptions,
  catchingUp: Turns = scheduler,
): Observable<Changes> => {
  const resolved = checked(options, { paused$: EMPTY, asked$: EMPTY, maxBehind: 10_000, joinBytes: 0 }, checks)
  const { range, paused$, asked$, progressMs } = resolved
  return new Observable((subscriber) => {
    const watch = new Watch(subscriber, new RevisionReader(range, store$), scheduler, catchingUp, resolved)
    subscriber.add(store$.subscribe({ next: (store) => watch.see(store), complete: () => subscriber.complete() }))
    subscriber.add(paused$.subscribe((isPaused) => watch.pause(isPaused)))
    subscriber.add(
      asked$.subscribe(() => {
        watch.read()
        watch.emitProgress()
      }),
    )
    const begin = (first: Revision): void => {
      watch.begin(first)
      if (progressMs === undefined) return
      watch.emitProgress()
      subscriber.add(interval(progressMs, scheduler).subscribe(() => watch.emitProgress()))
    }
    subscriber.add(first$.pipe(take(1)).subscribe(begin))
  })
}

/** A position in the history, which follows the store. */
class Watch {
  private store: KvStore | undefined
  private next: Revision | undefined
  private isPaused = false
  /** The parts that the store had given away at the last keep-alive that was not behind it. */
  private toldParts = 0
  private turn: Subscription | undefined
  private readonly joined: Joined

  constructor(
    private readonly subscriber: Subscriber<Changes>,
    private readonly reader: RevisionReader,
    private readonly scheduler: SchedulerLike,
    private readonly catchingUp: Turns,
    private readonly bounds: Required<Pick<WatchOptions, 'maxBehind' | 'joinBytes'>> & Pick<WatchOptions, 'progressMs'>,
  ) {
    this.joined = new Joined(bounds.joinBytes, (changes) => this.deliver(changes))
    subscriber.add(() => {
      this.turn?.unsubscribe()
      reader.reset()
    })
  }

  begin(first: Revision): void {
    this.next = first
    this.catchUp()
  }

  see(store: KvStore): void {
    this.store = store
    if (this.next !== undefined) this.schedule()
  }

  pause(isPaused: boolean): void {
    this.isPaused = isPaused
    if (isPaused) this.reader.reset()
    this.catchUp()
  }

  emitProgress(): void {
    const { next, store } = this
    if (next === undefined || this.isPaused) return
    if (store !== undefined && next > store.revision) this.toldParts = store.shard.given.length
    this.deliver(none)
  }

  readonly read = (): void => {
    const { store, next } = this
    const { maxBehind } = this.bounds
    this.turn?.unsubscribe()
    this.turn = undefined
    if (store === undefined || next === undefined) return
    const { revision: last, compactRevision } = store
    if (next < compactRevision) return this.fail({ _tag: 'Compacted', compactRevision })
    if (this.isPaused && last - next >= maxBehind) return this.fail({ _tag: 'TooSlow', maxBehind, nextRevision: next })
    try {
      this.readOn(store)
    } catch {
      this.fail({ _tag: 'Disconnected', message: 'This server cannot read the history from its disk: resume at another one.' })
    }
  }

  private readOn(store: KvStore): void {
    const { revision: last, history, shard } = store
    let found: ReturnType<RevisionReader['read']> = none
    for (let read = 0; this.next! <= last && read < revisionsPerTurn && !this.isPaused && !this.subscriber.closed; read++) {
      found = this.reader.read(history, this.next!)
      if (typeof found === 'string') break
      this.next = nextRevision(this.next!)
      this.joined.add(visibleIn(store, found))
    }
    this.joined.emit()
    if (found === 'TooLarge') this.fail({ _tag: 'Compacted', compactRevision: nextRevision(this.next!) })
    else if (this.next! <= last && !this.isPaused) this.catchUp(found === 'Waiting')
    else if (shard.given.length > this.toldParts && this.bounds.progressMs !== undefined) this.emitProgress()
  }

  private catchUp(isWaiting = false): void {
    if (isWaiting) this.schedule(askAgainMs)
    else if (!this.subscriber.closed) this.turn ??= this.catchingUp.schedule(this.read)
  }

  /** The watches that are up to date read a new revision in the same turn, and so share its text. */
  private schedule(delayMs = 0): void {
    if (!this.subscriber.closed) this.turn ??= this.scheduler.schedule(this.read, delayMs)
  }

  private deliver(changes: ReadonlyArray<KeyChange>): void {
    this.subscriber.next({ revision: revision(this.next! - 1), changes })
  }

  private fail(reason: WatchEnd): void {
    this.subscriber.error(new WatchError(reason))
  }
}

/** Puts the changes of several revisions together, until they have so many bytes. */
class Joined {
  private found: ReadonlyArray<KeyChange>[] = []
  private bytes = 0

  constructor(
    private readonly maxBytes: number,
    private readonly deliver: (changes: ReadonlyArray<KeyChange>) => void,
  ) {}

  add(changes: ReadonlyArray<KeyChange>): void {
    if (changes.length === 0) return
    this.found.push(changes)
    for (const change of changes) this.bytes += sizeOfChange(change)
    if (this.bytes >= this.maxBytes) this.emit()
  }

  emit(): void {
    const { found } = this
    if (found.length === 0) return
    this.found = []
    this.bytes = 0
    this.deliver(found.length === 1 ? found[0]! : found.flat())
  }
}

/** At some ten million revisions a second, this takes a fraction of a millisecond. */
const revisionsPerTurn = 1024
/** A watch that waits for another one to read a large revision asks again after this time. */
const askAgainMs = 50

const none: ReadonlyArray<KeyChange> = []
