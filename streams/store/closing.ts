import { concat, defer, merge, NEVER, type Observable, ReplaySubject, Subscription, switchMap, takeUntil, timer } from 'rxjs'
import { outsideRequests } from '../base/asyncContext.js'
import { closingCondition, settleAroundWork } from '../raft/server/calls/closing.js'
import { settle } from '../raft/server/life/settle.js'
import { defaultTuning } from '../raft/server/options/options.js'
import type { Raft } from '../raft/server/contract/raftServer.js'
import type { StopReason } from '../raft/server/life/stopReason.js'
import type { Commands } from './commands.js'
import type { Jobs } from './jobs/jobs.js'
import type { TunedStore } from './options.js'
import type { ReplicatedStore } from './replicated.js'
import type { StoreWiring } from './wiring.js'

export interface StoreClosingParts {
  readonly replicated: Pick<ReplicatedStore, 'raft' | 'runs' | 'work' | 'conditions'>
  readonly jobs: Pick<Jobs, 'resign'>
  readonly commands: Pick<Commands, 'isClosing$' | 'isBusy'>
}

export interface StoreClosing {
  readonly close: () => Observable<StopReason>
  /** The `close` of `store.raft`. It begins the same stages, and its result does not wait for `afterStop$`. */
  readonly beginClose: Raft['close']
  readonly kill: () => void
  readonly stopped$: Observable<StopReason>
}

/**
 * The order in which a store closes. The first two stages share `drainMs`, and commands get an election timeout more.
 * While no leader is known, the wait for commands ends after two election timeouts.
 *
 *   runs        --^--|               the runs of jobs and the work that listens to `closing$` end, and may dispatch
 *   commands    -----^--|            jobs stop for good, the commands in flight end, and then all work. New ones fail
 *   server      --------^--|         raft/server/calls/closing.ts. The storage of `openStore` writes a restart snapshot
 *   afterStop$  --------------|      the archive of `openStore` uploads the last changes
 *   stopped$    --------------(c|)
 */
export const storeClosing = (
  {
    drainMs,
    electionTimeoutMs = defaultTuning.electionTimeoutMs,
    scheduler,
  }: Pick<TunedStore, 'drainMs' | 'electionTimeoutMs' | 'scheduler'>,
  { onClose, afterStop$ }: StoreWiring,
  { replicated: { raft, runs, work, conditions }, jobs, commands }: StoreClosingParts,
): StoreClosing => {
  const noLeader$ = raft.leader$.pipe(switchMap((leader) => (leader === null ? timer(2 * electionTimeoutMs.max, scheduler) : NEVER)))
  const reached = (deadline: number): Observable<unknown> => timer(deadline - scheduler.now(), scheduler)
  const finishWork = (deadline: number): Observable<unknown> => settle(work.isAwaited, scheduler).pipe(takeUntil(reached(deadline)))
  const settleCommands = (deadline: number): Observable<unknown> => {
    jobs.resign()
    if (!commands.isClosing$.value) conditions.follow(closingCondition(raft.id))
    commands.isClosing$.next(true)
    // Reads end in their order, so this one ends after those of the work.
    const lastRead = work.isRunning() ? raft.readIndex().subscribe() : Subscription.EMPTY
    return settleAroundWork(work, () => commands.isBusy() || !lastRead.closed, merge(reached(deadline), noLeader$), scheduler)
  }
  const closeServer$ = defer(() => raft.close())
  const beginClose = (): Observable<StopReason> => {
    outsideRequests(() => {
      onClose?.()
      const drainedAt = scheduler.now() + drainMs
      const settledAt = drainedAt + electionTimeoutMs.max
      work.finish(settledAt)
      const settle$ = defer(() => settleCommands(settledAt))
      runs.drain(() => concat(finishWork(drainedAt), settle$, closeServer$)).subscribe()
    })
    return raft.stopped$
  }

  const killed$ = new ReplaySubject<void>(1)
  const stopped$ = afterStop$ === undefined ? raft.stopped$ : concat(afterStop$.pipe(takeUntil(killed$)), raft.stopped$)
  return {
    stopped$,
    beginClose,
    close: () => {
      beginClose()
      return stopped$
    },
    kill: () => {
      raft.kill()
      outsideRequests(() => killed$.next())
    },
  }
}
