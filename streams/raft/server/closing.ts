import {
  BehaviorSubject,
  concat,
  defer,
  EMPTY,
  interval,
  map,
  type Observable,
  type SchedulerLike,
  takeUntil,
  takeWhile,
  timer,
} from 'rxjs'
import type { Condition } from '../../../src/raft/conditions.js'
import { leads, type Server } from '../../../src/raft/state/server.js'
import { runsOnFakeTimers } from '../../base/time/defaultClock.js'
import { whenTimeStandsStill } from '../../base/time/standstill.js'
import type { TransfersSink } from '../sinks/transfer.js'
import type { Linger } from './hooks.js'
import type { Lifecycle } from './lifecycle.js'
import type { Tuning } from './options.js'

export interface ClosingOptions {
  readonly lifecycle: Pick<Lifecycle, 'close'>
  readonly operators: Pick<TransfersSink, 'transfer'>
  readonly state$: { readonly value: Server | null }
  /** True while a proposal or a read is in flight. */
  readonly isBusy: () => boolean
  readonly scheduler: SchedulerLike
  /** A store refuses new commands itself, and its leader proposes those of the other servers. */
  readonly isStore?: boolean
  readonly linger?: Linger | undefined
  /** Settling gets one election timeout, and the rest another. Then the server closes anyway. */
  readonly tuning: Pick<Tuning, 'electionTimeoutMs' | 'heartbeatMs'>
}

export interface Closing {
  /** A second call does nothing. */
  readonly close: () => void
  /** True while new calls must be refused, so that those in flight come to an end. */
  readonly isSettling: () => boolean
  readonly isClosing$: Observable<boolean>
}

type Phase = 'serving' | 'settling' | 'handingOver' | 'lingering'

const pollMs = 2

/**
 * Completes as soon as `isBusy` is false, perhaps at once. Polling costs the path of a command nothing.
 * It waits neither on fake timers nor for a virtual time that stands still, because nothing advances the clock of a
 * test that awaits `close()`.
 */
export const settle = (isBusy: () => boolean, scheduler: SchedulerLike): Observable<unknown> =>
  defer(() =>
    isBusy() && !runsOnFakeTimers(scheduler)
      ? interval(pollMs, scheduler).pipe(takeWhile(isBusy), takeUntil(whenTimeStandsStill(scheduler)))
      : EMPTY,
  )

/**
 * Closes a server in good order. First the calls in flight end. Then a leader hands over (thesis §3.10), so that the
 * others need not wait for an election timeout. If no other voter answers, the transfer is refused at once.
 * A server that lingers after that may become the successor of one that closes too, and commit its last commands.
 */
export const closing = ({ lifecycle, operators, state$, isBusy, scheduler, linger, tuning, isStore = false }: ClosingOptions): Closing => {
  let phase: Phase = 'serving'
  const isClosing$ = new BehaviorSubject(false)
  const inTime = takeUntil(timer(tuning.electionTimeoutMs.max, scheduler))
  const isLeader = (): boolean => state$.value !== null && leads(state$.value)
  const enter = (next: Phase, work: () => Observable<unknown>): Observable<unknown> =>
    defer(() => {
      phase = next
      isClosing$.next(true)
      return work()
    })
  const settle$ = enter('settling', () => settle(isBusy, scheduler))
  const handOver$ = enter('handingOver', () => (isLeader() ? operators.transfer(null) : EMPTY))
  const linger$ = enter('lingering', () => linger?.(state$, tuning.heartbeatMs, scheduler) ?? EMPTY)
  return {
    isClosing$,
    isSettling: () => phase === 'settling' || (phase === 'lingering' && !(isStore && isLeader())),
    close: () => {
      if (phase === 'serving') concat(inTime(settle$), inTime(concat(handOver$, linger$))).subscribe({ complete: () => lifecycle.close() })
    },
  }
}

/** It has no successors, because `close()` hands over by itself, once the calls in flight have ended. */
export const closingCondition = (id: string, isClosing$: Observable<boolean>): Observable<Condition | null> =>
  isClosing$.pipe(map((isClosing) => (isClosing ? { _tag: 'Closing', message: `${id} is closing.`, successors: [] } : null)))
