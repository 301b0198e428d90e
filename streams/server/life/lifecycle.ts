import { defer, type Observable, ReplaySubject, type SchedulerLike, Subject, Subscription, takeUntil, tap, throwIfEmpty } from 'rxjs'
import type { Recovered } from '../../../src/raft/state/server.js'
import { outsideRequests, within } from '../../base/asyncContext.js'
import type { CallOrigin } from '../../base/calls/unreceived.js'
import type { Inspection } from '../../loop/run.js'
import { endedBy } from '../../base/rx/hotInternals.js'
import { completeSafely, tearDownSafely } from '../../base/rx/watcher.js'
import { withoutRecovered } from '../../storage/runningStorage.js'
import type { OpenStorage, Storage } from '../../storage/storage.js'
import { LogWrites } from './logWrites.js'
import type { Observed } from './observed.js'
import { reasonOf, type StopReason } from './stopReason.js'

/** The parts of an open storage that the loop needs. */
export type LoopStorage = Pick<OpenStorage, 'write' | 'snapshots'>

export interface LifecycleOptions {
  readonly storage: Storage
  readonly applied: Record<'apply$' | 'restore$', { complete(): void }>
  /** The server's loop on an open storage: subscribing to it runs the server. */
  readonly loop: (recovered: Recovered, storage: LoopStorage) => Observable<Inspection>
  readonly observed: Observed
  readonly origin: CallOrigin
  readonly scheduler: SchedulerLike
}

/** Opens the storage, runs the server, and stops it. Each of these happens once. */
export class Lifecycle {
  /** Emits why the server stopped, and completes; replays. */
  readonly stopped$ = new ReplaySubject<StopReason>(1)
  #phase: 'built' | 'running' | 'closing' | 'stopped' = 'built'
  // Subjects, not subscriptions: a listener of the first state may stop the server before there is a subscription.
  /** Emits when the server begins to stop. Its storage is still open then. */
  readonly haltLoop$ = new Subject<void>()
  readonly #releaseStorage$ = new Subject<void>()
  /** Work that goes on after the loop has ended: the last writes, then the closing of the storage. */
  readonly #finishing = new Subscription()
  /** Null until the storage is open. */
  #writes: LogWrites | null = null

  constructor(private readonly options: LifecycleOptions) {}

  start(): void {
    if (this.#phase !== 'built') return
    this.#phase = 'running'
    // Do not use `take(1)`: the storage is open only while it is subscribed to.
    defer(() => this.options.storage.open())
      .pipe(
        within(outsideRequests),
        throwIfEmpty(() => new Error('The storage completed without an OpenStorage: open() must emit one.')),
        tap((opened) => this.#run(opened)),
        takeUntil(this.#releaseStorage$),
      )
      .subscribe({ error: this.#fail })
  }

  close(): void {
    if (this.#phase === 'built') this.#stop({ _tag: 'Closed' })
    if (this.#phase !== 'running') return
    this.#phase = 'closing'
    // Subscribe before the loop ends. Otherwise the write would lose its last subscriber and be cancelled.
    this.#finishing.add(this.#writes?.inFlight$.subscribe({ error: () => undefined }))
    this.haltLoop$.next()
    if (this.#writes === null) this.#stop({ _tag: 'Closed' })
    else this.#finish(this.#writes)
  }

  kill(): void {
    this.#stop({ _tag: 'Killed' })
  }

  #finish(writes: LogWrites): void {
    if (this.#isOver) return // A listener of the last step has killed the server.
    this.#finishing.add(
      writes
        .close()
        .pipe(within(outsideRequests))
        .subscribe({ error: this.#fail, complete: () => this.#stop({ _tag: 'Closed' }) }),
    )
  }

  get #isOver(): boolean {
    return this.#phase === 'stopped'
  }

  /** True from the moment at which nothing new is taken. */
  get isEnding(): boolean {
    return this.#phase === 'closing' || this.#isOver
  }

  #run(opened: OpenStorage): void {
    const { observed, loop, scheduler } = this.options
    if (observed.openStorage !== null) return
    observed.openStorage = withoutRecovered(opened)
    this.#writes = new LogWrites(observed.openStorage, opened.recovered, observed.state$, scheduler)
    const loop$ = loop(opened.recovered, { write: this.#writes.write, snapshots: opened.snapshots })
    if (this.#phase !== 'running') return
    this.#writes.whenQuiet$.pipe(endedBy(this.haltLoop$)).subscribe({ error: this.#fail })
    loop$.pipe(endedBy(this.haltLoop$)).subscribe({ next: observed.onStep, error: this.#fail })
  }

  readonly #fail = (error: unknown): void => this.#stop(reasonOf(error))

  #stop(reason: StopReason): void {
    if (this.#isOver) return
    this.#phase = 'stopped'
    if ('message' in reason) this.options.origin.failure = { cause: ('cause' in reason ? reason.cause : undefined) ?? reason }
    this.haltLoop$.next()
    tearDownSafely(() => this.#finishing.unsubscribe())
    tearDownSafely(() => this.#releaseStorage$.next())
    const { state$, rejected$, inspect$, work } = this.options.observed
    const { apply$, restore$ } = this.options.applied
    for (const stream$ of [state$, apply$, restore$, rejected$, inspect$]) stream$.complete()
    work.end()
    this.options.origin.unreceived.stop()
    this.stopped$.next(Object.freeze(reason))
    completeSafely(this.stopped$)
  }
}
