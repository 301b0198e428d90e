import { AsyncSubject, Observable, type Subscriber, type SubscriptionLike } from 'rxjs'
import { hasCode } from './errors.js'
import type { Done, FileSystem } from './fileSystem.js'
import { type Notify, notifyOfWait } from './notice.js'

export type Perform<A> = (fs: FileSystem, done: Done<A>) => void

/** The time until a call that found no free file descriptor is made again. */
const callAgainMs = 100

/**
 * Every call and every open file of a storage, from opening to its end. A call that was made cannot be taken back. So
 * after `release` no further call begins and all answers are ignored. When the last call in flight has returned, the
 * open files are closed.
 */
export class Calls {
  /** The files that are open. */
  readonly files = new Set<number>()
  /** True once a call has failed for want of a file descriptor after `stopWaiting`. */
  hasGivenUp = false
  private readonly end$ = new AsyncSubject<null>()
  private readonly released$ = new AsyncSubject<never>()
  private readonly cleanups: (() => void)[] = []
  private inFlight = 0
  private isEnding = false
  private mayWait = true
  /** The calls that wait for a file descriptor. */
  private waiting = 0
  private endWait: (() => void) | undefined

  constructor(
    readonly fileSystem: FileSystem,
    private readonly notify: Notify,
  ) {}

  /** Emits as soon as the end begins. */
  get ended$(): Observable<null> {
    return this.end$
  }

  /** Makes one call for each subscription, and emits its value. */
  call<A>(perform: Perform<A>): Observable<A> {
    return this.callThen(perform, (value, subscriber) => {
      subscriber.next(value)
      subscriber.complete()
    })
  }

  /** Like `call`, but `onValue` continues the stream. So each write to the log needs no operator for that. */
  protected callThen<A, B>(perform: Perform<A>, onValue: (value: A, subscriber: Subscriber<B>) => void): Observable<B> {
    return new Observable((subscriber) => {
      if (this.isEnding) return
      this.inFlight++
      const answer: Done<A> = (error, value) => {
        this.inFlight--
        if (this.isEnding) {
          if (this.inFlight === 0) this.closeAll()
        } else if (error) subscriber.error(error)
        else onValue(value as A, subscriber)
      }
      try {
        this.perform(perform, answer, subscriber)
      } catch (error) {
        answer(error as NodeJS.ErrnoException) // Node refuses some arguments at once, such as a path with a zero byte.
      }
    })
  }

  /**
   * If the process may open no more files, nothing was done, and the call is made again. The operator is notified once.
   * The wait ends with its subscriber, because it would keep the process of a stopped server alive.
   */
  private perform<A>(perform: Perform<A>, answer: Done<A>, subscriber: SubscriptionLike, hasWaited = false): void {
    perform(this.fileSystem, (error, value) => {
      const lacksDescriptor = hasCode(error, 'EMFILE', 'ENFILE')
      const mustWait = lacksDescriptor && this.mayWait && !subscriber.closed
      if (lacksDescriptor && !this.mayWait) this.hasGivenUp = true
      if (mustWait && !hasWaited && this.waiting++ === 0) this.endWait = notifyOfWait(this.notify, 'NoFileDescriptors', noFileLeft)
      if (!mustWait && hasWaited && --this.waiting === 0) this.endWait?.()
      if (mustWait) setTimeout(() => this.perform(perform, answer, subscriber, true), callAgainMs)
      else answer(error, value)
    })
  }

  /** From now on, a call that finds no free file descriptor fails. One that waits already is tried a last time. */
  stopWaiting(): void {
    this.mayWait = false
  }

  /** Registers a clean-up. They run when all files are closed, the last registered one first. */
  lastly(cleanup: () => void): void {
    this.cleanups.push(cleanup)
  }

  /** Ends all calls. Acts when it is called, and only once. Completes when everything is closed and cleaned up. */
  release(): Observable<never> {
    if (!this.isEnding) {
      this.isEnding = true
      this.stopWaiting()
      this.end$.next(null)
      this.end$.complete()
      if (this.inFlight === 0) this.closeAll()
    }
    return this.released$
  }

  private closeAll(): void {
    const open = [...this.files]
    this.files.clear()
    let left = 1 + open.length
    const closed = (): void => {
      if (--left > 0) return
      for (const cleanup of this.cleanups.reverse()) cleanup()
      this.released$.complete()
    }
    for (const fd of open) this.fileSystem.close(fd, closed)
    closed()
  }
}

const noFileLeft =
  'This process may open no more files, so its disk waits. Close connections or files, or start it with a higher limit (`ulimit -n`).'
