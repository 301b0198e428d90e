import { defer, finalize, type Observable, type SchedulerLike, tap } from 'rxjs'
import { fn, scheduler as isScheduler } from '../../../../src/options/checks.js'
import { checked } from '../../../../src/options/given.js'
import { defaultClock } from '../../../server/options/options.js'
import type { Stamp } from './sessions.js'

/** The options of `makeClerk`, `makeShardCtrlerClerk` and `makeShardKvClerk`. */
export interface ClerkOptions {
  /** Default: the real clock. */
  readonly scheduler?: SchedulerLike
  /** Uniform in [0, 1). It draws the name of the session. Default `Math.random`. */
  readonly random?: () => number
}

/** Fills in the defaults and checks the options. Throws `InvalidOption`. */
export const clerkOptions = (options: ClerkOptions): Required<ClerkOptions> => {
  return checked(options, { scheduler: defaultClock, random: Math.random }, { scheduler: isScheduler, random: fn })
}

/** The session of a clerk: it stamps each call with the next number. */
export class Session {
  private readonly clerk: number
  private serial = 0
  /** The call in progress; null between two calls. */
  private inFlight: number | null = null

  constructor(random: () => number) {
    this.clerk = Math.floor(random() * 2 ** 48)
  }

  /** The next number. For reads, which may go on beside others. */
  stamp(): Stamp {
    return { clerk: this.clerk, serial: ++this.serial }
  }

  /**
   * Makes a call when it is subscribed to. Fails if another one is in progress, since servers remember only the last.
   */
  call<A>(work: (stamp: Stamp) => Observable<A>): Observable<A> {
    return defer(() => {
      if (this.inFlight !== null) throw new Error('A clerk does one thing at a time: wait for its answer, or make another clerk.')
      const stamp = this.stamp()
      const { serial } = stamp
      this.inFlight = serial
      const end = (): void => {
        if (this.inFlight === serial) this.inFlight = null
      }
      // The caller may go on within its `next`.
      return work(stamp).pipe(tap(end), finalize(end))
    })
  }
}
