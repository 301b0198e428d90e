import { Observable, type SchedulerLike, type Subscription } from 'rxjs'
import { ClientError, type Outcome } from './outcome.js'

/** The progress of a load. */
export interface LoadProgress {
  readonly done: number
  /** Retries of all operations of this client since the load began. */
  readonly retries: number
}

export interface LoadWork<T> {
  readonly entries: Iterable<T> | AsyncIterable<T>
  readonly maxInFlight: number
  /** Writes one entry. `load` calls it only if `maxInFlight` allows. */
  readonly put: (entry: T) => Observable<Outcome>
  readonly retries: () => number
  readonly scheduler: SchedulerLike
}

/**
 * Takes an entry only if fewer than `maxInFlight` are in flight. So a source of any length needs little memory. Emits
 * the progress once a turn, and completes when all entries are written. Fails with a `ClientError` at the first entry
 * that cannot be written.
 *
 *   entries    abcde|            maxInFlight 2
 *   put        (ab)-(cd)-e
 *   progress   -----2----4-5|
 */
export const load = <T>({ entries, maxInFlight, put, retries, scheduler }: LoadWork<T>): Observable<LoadProgress> =>
  new Observable((subscriber) => {
    const before = retries()
    const iterator = Symbol.iterator in entries ? entries[Symbol.iterator]() : entries[Symbol.asyncIterator]()
    let inFlight = 0
    let done = 0
    let isWaiting = false
    let isExhausted = false
    let turn: Subscription | undefined

    const report = (): void => {
      turn = undefined
      subscriber.next({ done, retries: retries() - before })
      if (isExhausted && inFlight === 0) subscriber.complete()
    }
    const begin = (next: IteratorResult<T>): void => {
      isExhausted = next.done === true
      if (next.done === true) return void (turn ??= scheduler.schedule(report))
      inFlight++
      // Do not add it to the subscriber. A put in flight cannot be taken back, and a removal would search among a
      // thousand teardowns.
      put(next.value).subscribe((outcome) => {
        if (subscriber.closed) return
        if (outcome._tag !== 'Done') return subscriber.error(new ClientError(outcome))
        inFlight--
        done++
        turn ??= scheduler.schedule(report)
        pull()
      })
    }
    const fail = (error: unknown): void => subscriber.error(error)
    const pull = (): void => {
      try {
        while (!isExhausted && !isWaiting && inFlight < maxInFlight && !subscriber.closed) {
          const next = iterator.next()
          if (!('then' in next)) begin(next)
          else {
            isWaiting = true
            next
              .then((arrived) => {
                isWaiting = false
                begin(arrived)
                pull()
              })
              .then(undefined, fail)
          }
        }
      } catch (error) {
        fail(error) // The source is the caller's, and this may be a turn of ours.
      }
    }

    subscriber.add(() => turn?.unsubscribe())
    subscriber.add(() => void iterator.return?.())
    pull()
  })
