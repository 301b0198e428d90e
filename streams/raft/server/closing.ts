import { concat, defer, EMPTY, interval, type Observable, type SchedulerLike, takeUntil, takeWhile, timer } from 'rxjs'
import { leads, type Server } from '../../../src/raft/state/server.js'
import { runsOnFakeTimers } from '../../base/time/defaultClock.js'
import type { TransfersSink } from '../sinks/transfer.js'
import type { Lifecycle } from './lifecycle.js'

export interface ClosingOptions {
  readonly lifecycle: Pick<Lifecycle, 'close'>
  readonly operators: Pick<TransfersSink, 'transfer'>
  readonly state$: { readonly value: Server | null }
  /** True while a proposal or a read is in flight. */
  readonly isBusy: () => boolean
  readonly scheduler: SchedulerLike
  /** The time limit for settling, and that for handing over. Then the server closes anyway. */
  readonly limitMs: number
}

export interface Closing {
  /** A second call does nothing. */
  readonly close: () => void
  /** True while new calls must be refused, so that those in flight come to an end. */
  readonly isSettling: () => boolean
}

const pollMs = 2

/**
 * Completes as soon as `isBusy` is false, perhaps at once. Polling costs the path of a command nothing.
 * It does not wait on fake timers, because nothing advances them while `afterEach` awaits `close()`.
 */
export const settle = (isBusy: () => boolean, scheduler: SchedulerLike): Observable<unknown> =>
  defer(() => (isBusy() && !runsOnFakeTimers(scheduler) ? interval(pollMs, scheduler).pipe(takeWhile(isBusy)) : EMPTY))

/**
 * Closes a server in good order. First the calls in flight end. Then a leader hands over (thesis §3.10), so that the
 * others need not wait for an election timeout. If no other voter answers, the transfer is refused at once.
 */
export const closing = ({ lifecycle, operators, state$, isBusy, scheduler, limitMs }: ClosingOptions): Closing => {
  let phase: 'serving' | 'settling' | 'handingOver' = 'serving'
  const inTime = takeUntil(timer(limitMs, scheduler))
  const handOver$ = defer(() => {
    phase = 'handingOver'
    return state$.value !== null && leads(state$.value) ? operators.transfer(null) : EMPTY
  })
  return {
    isSettling: () => phase === 'settling',
    close: () => {
      if (phase !== 'serving') return
      phase = 'settling'
      concat(inTime(settle(isBusy, scheduler)), inTime(handOver$)).subscribe({ complete: () => lifecycle.close() })
    },
  }
}
