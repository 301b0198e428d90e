import { BehaviorSubject, merge, NEVER, type Observable, type SchedulerLike, switchMap, takeUntil, timer } from 'rxjs'
import { settle } from '../../raft/server/closing.js'
import { defaultTuning, type Tuning } from '../../raft/server/options.js'
import type { Raft } from '../../raft/server/raftServer.js'

export interface SettlingOptions extends Partial<Pick<Tuning, 'electionTimeoutMs'>> {
  readonly raft: Pick<Raft, 'leader$'>
  /** True while a command is in flight. */
  readonly isBusy: () => boolean
  readonly drainMs: number
  readonly scheduler: SchedulerLike
}

/** The part of `close()` between the end of the jobs and the hand-over. */
export interface Settling {
  /** True from the moment at which the store takes no new command. */
  readonly isClosing$: BehaviorSubject<boolean>
  /** Completes when the commands in flight have ended, or will not in time. `close()` was called at `since`. */
  readonly settleCommands: (since: number) => Observable<unknown>
}

/** Commands get the time that the jobs have left, and an election timeout. Without a leader they get two of these. */
export const createSettling = (options: SettlingOptions): Settling => {
  const { raft, isBusy, drainMs, scheduler, electionTimeoutMs: { max } = defaultTuning.electionTimeoutMs } = options
  const isClosing$ = new BehaviorSubject(false)
  const noLeader$ = raft.leader$.pipe(switchMap((leader) => (leader === null ? timer(2 * max, scheduler) : NEVER)))
  return {
    isClosing$,
    settleCommands: (since) => {
      isClosing$.next(true)
      const deadline$ = timer(since + drainMs + max - scheduler.now(), scheduler)
      return settle(isBusy, scheduler).pipe(takeUntil(merge(deadline$, noLeader$)))
    },
  }
}
