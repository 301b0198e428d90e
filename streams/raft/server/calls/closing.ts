import { concat, defer, EMPTY, NEVER, type Observable, type SchedulerLike, startWith, take, takeUntil, timer } from 'rxjs'
import type { Condition } from '../../../../src/raft/conditions.js'
import { slackOfCall } from '../../../../src/raft/lag.js'
import { leads } from '../../../../src/raft/state/server.js'
import { isMachineClock } from '../../../base/time/defaultClock.js'
import type { ClientSinks } from './clientSinks.js'
import type { ServerConfig } from '../contract/config.js'
import type { LeaderWork } from '../life/leaderWork.js'
import type { Lifecycle } from '../life/lifecycle.js'
import { settle } from '../life/settle.js'
import type { Leaving } from '../contract/wiring.js'

export interface ClosingParts<R> {
  readonly clients: Pick<ClientSinks<R>, 'proposals' | 'reads' | 'transfers'>
  readonly leaving: Leaving | undefined
  readonly lifecycle: Pick<Lifecycle, 'close'>
}

export interface Closing {
  /** A second call does nothing. */
  readonly close: () => void
  /** True while new calls must end as `Stopped`, so that those in flight come to an end. */
  readonly refusesCalls: () => boolean
}

type Phase = 'serving' | 'finishing' | 'settling' | 'handingOver' | 'lingering'

/** The longest wait for work that listens to `closing$`. */
const finishMs = 5_000

/**
 * Lets the calls in flight end, then the work in `whileLeading`, and then the calls of its teardown. The work also
 * ends if `limit$` emits first.
 */
export const settleAroundWork = (
  work: LeaderWork,
  isBusy: () => boolean,
  limit$: Observable<unknown>,
  scheduler: SchedulerLike,
): Observable<unknown> => {
  const settle$ = settle(isBusy, scheduler)
  // A promise gives the last outcome to the work only in a later task.
  const lastOutcome$ = isMachineClock(scheduler) ? settle(work.isRunning, scheduler).pipe(take(1)) : EMPTY
  const end$ = defer(() => {
    work.end()
    return EMPTY
  })
  return defer(() => {
    work.holdCalls()
    return concat(concat(settle$, lastOutcome$, end$, settle$).pipe(takeUntil(limit$)), end$)
  })
}

/**
 * The order in which a server closes. Finishing gets five seconds, and settling one election timeout. The next two
 * stages share another election timeout. A lag stretches those timeouts, but only into time that finishing has left.
 *
 *   finish     -^--|               the work in `whileLeading` that listens to `closing$` completes
 *   settle     ----^--|            the proposals and reads in flight end, and then all work
 *   hand over  -------^--|         a leader spares the others an election timeout (thesis §3.10)
 *   linger     ----------^--|      a voter stays for the last commands of others that close too
 *   storage    -------------^      the loop ends, the write in flight finishes, and the files close
 */
export const closing = <C, R>(config: ServerConfig<C, R>, { clients, leaving, lifecycle }: ClosingParts<R>): Closing => {
  const { id, wiring, conditions, observed, state$, tuning, scheduler } = config
  const { work } = observed
  const { proposals, reads, transfers } = clients
  let phase: Phase = 'serving'
  const isLeader = (): boolean => state$.value !== null && leads(state$.value)
  const isBusy = (): boolean => leaving?.holdsClose() === true || proposals.counts().pending + reads.counts().pending > 0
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
  const finish$ = enter('finishing', () => {
    conditions.follow(closingCondition(id))
    work.finish(scheduler.now() + finishMs)
    return settle(work.isAwaited, scheduler).pipe(takeUntil(timer(finishMs, scheduler)))
  })
  const settle$ = enter('settling', () => settleAroundWork(work, isBusy, timeout(2), scheduler))
  const handOver$ = enter('handingOver', () => (isLeader() ? transfers.transfer(null) : EMPTY))
  const linger$ = enter('lingering', () => wiring.linger?.(state$, tuning.heartbeatMs, scheduler) ?? EMPTY)
  // A store refuses new commands itself. If it is elected while it lingers, it must propose forwarded commands.
  const leadsStore = (): boolean => wiring.store !== undefined && isLeader()
  return {
    // During the hand-over, Raft refuses proposals itself, and names the successor.
    refusesCalls: () => (phase === 'settling' && !work.isTearingDown) || (phase === 'lingering' && !leadsStore()),
    close: () => {
      if (phase !== 'serving') return
      concat(finish$, settle$, concat(handOver$, linger$).pipe(takeUntil(timeout(1)))).subscribe({ complete: () => lifecycle.close() })
    },
  }
}

/** It never ends. It has no successors, because `close()` hands over by itself, once the calls in flight have ended. */
export const closingCondition = (id: string): Observable<Condition> =>
  NEVER.pipe(startWith<Condition>({ _tag: 'Closing', message: `${id} is closing.`, successors: [] }))
