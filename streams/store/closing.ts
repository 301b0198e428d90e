import { concat, defer, merge, NEVER, type Observable, ReplaySubject, switchMap, takeUntil, timer } from 'rxjs'
import { outsideRequests } from '../base/asyncContext.js'
import { closingCondition, settle } from '../raft/server/closing.js'
import { defaultTuning } from '../raft/server/options.js'
import type { Raft } from '../raft/server/raftServer.js'
import type { StopReason } from '../raft/server/stopReason.js'
import { endWork } from '../raft/server/whileLeading.js'
import type { Commands } from './commands.js'
import type { Jobs } from './jobs/jobs.js'
import type { TunedStore } from './options.js'
import type { ReplicatedStore } from './replicated.js'
import type { StoreWiring } from './wiring.js'

export interface StoreClosingParts {
  readonly replicated: Pick<ReplicatedStore, 'raft' | 'runs' | 'conditions'>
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
 *   runs        --^--|               the runs of jobs end, and may still dispatch
 *   commands    -----^--|            jobs stop for good, new commands are refused, and those in flight end
 *   server      --------^--|         raft/server/closing.ts. The storage of `openStore` writes a restart snapshot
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
  { replicated: { raft, runs, conditions }, jobs, commands }: StoreClosingParts,
): StoreClosing => {
  const noLeader$ = raft.leader$.pipe(switchMap((leader) => (leader === null ? timer(2 * electionTimeoutMs.max, scheduler) : NEVER)))
  const settleCommands = (deadline: number): Observable<unknown> => {
    endWork(raft.role$)
    jobs.resign()
    if (!commands.isClosing$.value) conditions.follow(closingCondition(raft.id))
    commands.isClosing$.next(true)
    return settle(commands.isBusy, scheduler).pipe(takeUntil(merge(timer(deadline - scheduler.now(), scheduler), noLeader$)))
  }
  const closeServer$ = defer(() => raft.close())
  const beginClose = (): Observable<StopReason> => {
    outsideRequests(() => {
      onClose?.()
      const deadline = scheduler.now() + drainMs + electionTimeoutMs.max
      runs.drain(() => concat(settleCommands(deadline), closeServer$)).subscribe()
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
