import {
  concat,
  defer,
  EMPTY,
  NEVER,
  type Observable,
  type SchedulerLike,
  startWith,
  Subject,
  switchMap,
  take,
  takeUntil,
  timer,
} from 'rxjs'
import type { Purpose } from '../../../src/raft/beside/leaving.js'
import type { Condition } from '../../../src/raft/conditions.js'
import { slackOfCall } from '../../../src/raft/lag.js'
import { leads } from '../../../src/raft/state/server.js'
import { isMachineClock } from '../../base/time/defaultClock.js'
import type { ClientSinks } from './clientSinks.js'
import type { ServerConfig } from '../contract/config.js'
import type { LeaderWork } from '../life/leaderWork.js'
import type { Lifecycle } from '../life/lifecycle.js'
import { untilIdle } from '../life/untilIdle.js'
import { drainMsOf, leave, type Leaver } from '../lead/leave.js'

export interface ClosingParts<R> {
  readonly clients: Pick<ClientSinks<R>, 'proposals' | 'reads' | 'transfers'>
  readonly leaver: Leaver
  readonly lifecycle: Pick<Lifecycle, 'close'>
}

export interface Closing {
  /** A second call does nothing. */
  readonly close: () => void
  /** True while new calls must end as `Stopped`, so that those in flight come to an end. */
  readonly refusesCalls: () => boolean
}

type Phase = 'serving' | 'finishing' | 'draining' | 'handingOver' | 'lingering'

/** Unsubscribes from the work for good. */
export const endOf = (work: LeaderWork): Observable<never> =>
  defer(() => {
    work.end()
    return EMPTY
  })

/** Lets the calls in flight end, then the work in `whileLeading`, and then the calls of its teardown. */
export const untilIdleAroundWork = (work: LeaderWork, isBusy: () => boolean, scheduler: SchedulerLike): Observable<unknown> => {
  const idle$ = untilIdle(isBusy, scheduler)
  // A promise gives the last outcome to the work only in a later task.
  const lastOutcome$ = isMachineClock(scheduler) ? untilIdle(work.isRunning, scheduler).pipe(take(1)) : EMPTY
  return defer(() => {
    work.holdCalls()
    return concat(idle$, lastOutcome$, endOf(work), idle$)
  })
}

/**
 * The order in which a server closes. Its work gets five seconds, or the `drainMs` of a store, and the commands of a
 * store an election timeout more. Draining gets one election timeout, and the next two stages share another. A lag
 * stretches those two timeouts, but only into time that finishing has left.
 *
 *   finish     -^--|               the work and the runs of jobs end (lead/leave.ts), and then a store's commands
 *   drain      ----^--|            the own and the forwarded calls in flight end side by side, and then all work
 *   hand over  -------^--|         a leader spares the others an election timeout (thesis §3.10)
 *   linger     ----------^--|      a voter stays for the last commands of others that close too
 *   storage    -------------^      the loop ends, the write in flight finishes, and the files close
 */
export const closing = <C, R>(config: ServerConfig<C, R>, { clients, leaver, lifecycle }: ClosingParts<R>): Closing => {
  const { id, wiring, conditions, state$, tuning, scheduler } = config
  const { work, holding } = leaver
  const purpose: Purpose = { _tag: 'Close' }
  const { proposals, reads, transfers } = clients
  let phase: Phase = 'serving'
  const isLeader = (): boolean => state$.value !== null && leads(state$.value)
  const isBusy = (): boolean => proposals.counts().pending + reads.counts().pending > 0
  const calmMs = tuning.electionTimeoutMs.max
  /** The end of a stage, of which this many are left. */
  const timeout = (stages: number): Observable<unknown> =>
    defer(() => {
      const shareMs = (work.deadline + 2 * calmMs - scheduler.now()) / stages
      return timer(Math.max(calmMs, Math.min(calmMs + slackOfCall(state$.value ?? {}), shareMs)), scheduler)
    })
  const enter = (next: Phase, begin: () => Observable<unknown>): Observable<unknown> =>
    defer(() => {
      phase = next
      return begin()
    })
  const draining$ = new Subject<void>()
  const idle$ = enter('draining', () => {
    draining$.next()
    holding.announce(purpose)
    return untilIdleAroundWork(work, isBusy, scheduler)
  })
  const leave$ = enter('finishing', () => {
    // A store is ready until it refuses commands.
    if (wiring.store === undefined) conditions.follow(closingCondition(id))
    work.finish(scheduler.now() + drainMsOf(wiring) + (wiring.store === undefined ? 0 : calmMs))
    const calls$ = concat(wiring.store?.commandsEnded$ ?? EMPTY, idle$)
    return concat(leave(leaver, purpose, calls$).pipe(takeUntil(draining$.pipe(switchMap(() => timeout(2))))), endOf(work))
  })
  const handOver$ = enter('handingOver', () => (isLeader() ? transfers.transfer(null) : EMPTY))
  const linger$ = enter('lingering', () => wiring.linger?.(state$, tuning.heartbeatMs, scheduler) ?? EMPTY)
  // A store refuses new commands itself. If it is elected while it lingers, it must propose forwarded commands.
  const leadsStore = (): boolean => wiring.store !== undefined && isLeader()
  return {
    // During the hand-over, Raft refuses proposals itself, and names the successor.
    refusesCalls: () => (phase === 'draining' && !work.isTearingDown) || (phase === 'lingering' && !leadsStore()),
    close: () => {
      if (phase !== 'serving') return
      concat(leave$, concat(handOver$, linger$).pipe(takeUntil(timeout(1)))).subscribe({ complete: () => lifecycle.close() })
    },
  }
}

/** It never ends. It has no successors, because `close()` hands over by itself, once the calls in flight have ended. */
export const closingCondition = (id: string): Observable<Condition> =>
  NEVER.pipe(startWith<Condition>({ _tag: 'Closing', message: `${id} is closing.`, successors: [] }))
