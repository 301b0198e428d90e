import { concat, defer, merge, NEVER, type Observable, ReplaySubject, Subscription, switchMap, takeUntil, timer } from 'rxjs'
import { outsideRequests } from '../../base/asyncContext.js'
import { awaitableClose, type Close } from '../../base/calls/awaitableClose.js'
import { closingCondition, endOf, untilIdleAroundWork } from '../../server/calls/closing.js'
import { defaultTuning } from '../../server/options/options.js'
import type { Raft } from '../../server/contract/raftServer.js'
import type { StopReason } from '../../server/life/stopReason.js'
import type { Commands } from './commands.js'
import type { Jobs } from './jobs/jobs.js'
import type { ResolvedStore } from './options.js'
import type { ReplicatedStore } from './replicated.js'
import type { StoreWiring } from './wiring.js'

export interface StoreClosingParts {
  readonly replicated: Pick<ReplicatedStore, 'raft' | 'work' | 'conditions'>
  readonly jobs: Pick<Jobs, 'resign'>
  readonly commands: Pick<Commands, 'isClosing$' | 'isBusy'>
}

export interface StoreClosing {
  /** Stops the jobs and refuses new commands. Those in flight end, unless two election timeouts find no leader. */
  readonly commandsEnded$: Observable<unknown>
  readonly close: () => Close<StopReason>
  /** The `close` of `store.raft`. It begins the same stages, and its result does not wait for `afterStop$`. */
  readonly beginClose: Raft['close']
  readonly kill: () => void
  readonly stopped$: Observable<StopReason>
}

/**
 * A store closes as its server does (raft/server/calls/closing.ts), which also waits for `commandsEnded$`. The storage
 * of `openStore` then writes a restart snapshot, and in `afterStop$` its archive uploads the last changes.
 */
export const storeClosing = (
  { electionTimeoutMs = defaultTuning.electionTimeoutMs, scheduler }: Pick<ResolvedStore, 'electionTimeoutMs' | 'scheduler'>,
  { onClose, afterStop$ }: StoreWiring,
  { replicated: { raft, work, conditions }, jobs, commands }: StoreClosingParts,
): StoreClosing => {
  const noLeader$ = raft.leader$.pipe(switchMap((leader) => (leader === null ? timer(2 * electionTimeoutMs.max, scheduler) : NEVER)))
  const commandsEnded$ = defer(() => {
    jobs.resign()
    conditions.follow(closingCondition(raft.id))
    commands.isClosing$.next(true)
    // Reads end in their order, so this one ends after those of the work.
    const lastRead = work.isRunning() ? raft.readIndex().progress$.subscribe() : Subscription.EMPTY
    const limit$ = merge(timer(work.deadline - scheduler.now(), scheduler), noLeader$)
    return concat(untilIdleAroundWork(work, () => commands.isBusy() || !lastRead.closed, scheduler).pipe(takeUntil(limit$)), endOf(work))
  })
  const beginClose = (): Close<StopReason> => {
    outsideRequests(() => onClose?.())
    return raft.close()
  }

  const killed$ = new ReplaySubject<void>(1)
  const stopped$ = afterStop$ === undefined ? raft.stopped$ : concat(afterStop$.pipe(takeUntil(killed$)), raft.stopped$)
  return {
    commandsEnded$,
    stopped$,
    beginClose,
    close: () => awaitableClose(stopped$, scheduler, [beginClose()]),
    kill: () => {
      raft.kill()
      outsideRequests(() => killed$.next())
    },
  }
}
