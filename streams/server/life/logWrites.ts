import {
  AsyncSubject,
  catchError,
  concat,
  concatMap,
  defaultIfEmpty,
  defer,
  EMPTY,
  endWith,
  from,
  identity,
  ignoreElements,
  merge,
  Observable,
  type ObservableInput,
  of,
  type SchedulerLike,
  share,
  type Subscription,
  timeout,
} from 'rxjs'
import type { Persist } from '../../../src/raft/effect.js'
import type { Recovered, Server } from '../../../src/raft/state/server.js'
import { commitWrite, type Stored, storedAfter, storedAtStart } from '../../../src/raft/storedCommit.js'
import type { Latest } from '../../base/rx/hotInternals.js'
import { givingUp, type RunningStorage } from '../../storage/runningStorage.js'

/** The commit index is stored when the log has had no write for this time. */
const quietMs = 1_000

/** A closing server waits this long for the write of its commit index. */
const lastWriteMs = 5_000

/**
 * Writes the log and the commit index of a running server, one write at a time.
 *
 *   loop     a-b-c--------------d--|     |: close()
 *   storage  a-b-c----i---------d--i     i: the commit index
 */
export class LogWrites {
  #ofLoop$: Observable<unknown> = EMPTY
  /** EMPTY unless that write is in flight. */
  #ofIndex$: Observable<unknown> = EMPTY
  #stored: Stored
  #writtenAt = -Infinity

  constructor(
    private readonly storage: RunningStorage,
    recovered: Recovered,
    private readonly state$: Latest<Server>,
    private readonly scheduler: SchedulerLike,
  ) {
    this.#stored = storedAtStart(recovered)
  }

  /** The `write` of the loop. */
  readonly write = (batch: ReadonlyArray<Persist>): Observable<unknown> => {
    const write = (): ObservableInput<unknown> => this.#write(batch)
    return (this.#ofLoop$ = shared(this.#ofIndex$ === EMPTY ? write() : concat(this.#ofIndex$, defer(write))))
  }

  /** A write goes on only while it has a subscriber. */
  get inFlight$(): Observable<unknown> {
    return merge(this.#ofLoop$, this.#ofIndex$)
  }

  /** Stores the commit index whenever the log has become quiet. It emits nothing, and fails as the storage does. */
  readonly whenQuiet$ = new Observable<never>((subscriber) => {
    let waiting: Subscription | null = null
    const look = (): void => {
      const leftMs = this.state$.value!.writeProgress.isComplete ? this.#writtenAt + quietMs - this.scheduler.now() : quietMs
      if (leftMs > 0) waiting = this.scheduler.schedule(look, Math.min(leftMs, quietMs))
      else subscriber.add(this.#storeIndex$.subscribe({ error: (error: unknown) => subscriber.error(error), complete }))
    }
    const complete = (): void => {
      this.#ofIndex$ = EMPTY
      waiting = null
      watch(this.state$.value!)
    }
    const watch = ({ applyingIndex }: Server): void => {
      if (applyingIndex > this.#stored.commitIndex && !subscriber.closed) waiting ??= this.scheduler.schedule(look, quietMs)
    }
    subscriber.add(() => waiting?.unsubscribe())
    return this.state$.subscribe(watch)
  })

  /**
   * Ends the write in flight, stores the commit index, and closes the storage. That index is only a hint, so if its
   * write fails or hangs, the storage is left as a killed server leaves it.
   */
  close(): Observable<unknown> {
    const { storage, scheduler } = this
    const giveUp = storage[givingUp] ?? identity
    // A storage takes no write after one that was given up.
    const isWritten$ = this.#ofLoop$.pipe(ignoreElements(), endWith(true), giveUp, defaultIfEmpty(false))
    const mayClose$ = defer(() => concat(this.#ofIndex$, this.#storeIndex$)).pipe(
      giveUp,
      ignoreElements(),
      endWith(true),
      timeout({ first: lastWriteMs, scheduler }),
      catchError(() => of(false)),
    )
    return isWritten$.pipe(
      concatMap((isWritten) => (isWritten ? mayClose$ : of(true))),
      concatMap((mayClose) => (mayClose ? storage.close() : EMPTY)),
    )
  }

  readonly #storeIndex$ = defer(() => {
    const server = this.state$.value
    const persist = server && commitWrite(this.#stored, server)
    return persist === null ? EMPTY : (this.#ofIndex$ = shared(this.#write([persist])))
  })

  #write(batch: ReadonlyArray<Persist>): ObservableInput<unknown> {
    this.#stored = batch.reduce(storedAfter, this.#stored)
    this.#writtenAt = this.scheduler.now()
    return this.storage.write(batch)
  }
}

/** A second subscriber must not repeat a write. The `AsyncSubject` of `diskStorage` is shared already. */
const shared = (done$: ObservableInput<unknown>): Observable<unknown> =>
  done$ === EMPTY || done$ instanceof AsyncSubject ? from(done$) : from(done$).pipe(share({ resetOnError: false, resetOnComplete: false }))
