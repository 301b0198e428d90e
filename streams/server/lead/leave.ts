import { concat, defer, EMPTY, ignoreElements, type Observable, takeUntil, timer } from 'rxjs'
import type { LeavingAnswer, Purpose } from '../../../src/raft/beside/leaving.js'
import type { ServerContext, Wiring } from '../contract/wiring.js'
import type { LeaderWork } from '../life/leaderWork.js'
import { untilIdle } from '../life/untilIdle.js'
import type { Holding } from './holding.js'

/** A server that may leave the lead. */
export interface Leaver extends Pick<ServerContext, 'state$' | 'scheduler'> {
  readonly work: LeaderWork
  readonly holding: Holding
  readonly wiring: Pick<Wiring, 'store'>
}

/** The longest wait for the work of a server that is not a store. */
const finishMs = 5_000

/** The time that the leader's work and the runs of jobs share. */
export const drainMsOf = ({ store }: Leaver['wiring']): number => store?.drainMs ?? finishMs

/**
 * How a leader leaves by a transfer, a resignation or `close()`. Each stage begins when the one above it has ended, and
 * all below it are served until then. So the last call of a run succeeds, and no run begins after the first stage.
 *
 *   leader's work  -!-|---------     no work or run begins. Work that listens to `closing$` completes a close
 *   runs of jobs   rrrrrr|------     an urgent hand-over cuts them off, because this leader cannot commit their results
 *   calls          cccccccc|----     `calls$` ends those that would fail. A close also refuses new ones
 *   forwarded      pppppppppp|--     the followers hold their proposals
 *   answer         ----------a--
 *
 * The pause of the work and the hold last until the lead ends, or until the caller says that the leader stays.
 */
export const leave = (
  { work, holding, wiring, scheduler }: Leaver,
  purpose: Purpose,
  calls$: Observable<unknown>,
  isUrgent = false,
): Observable<LeavingAnswer> => {
  const leaderWork$ = defer(() => {
    if (purpose._tag === 'Close') return untilIdle(work.isAwaited, scheduler)
    work.pause(purpose)
    return EMPTY
  })
  const jobRuns$ = isUrgent ? EMPTY : (wiring.store?.runsEnded$ ?? EMPTY)
  const drained$ = concat(leaderWork$, jobRuns$).pipe(takeUntil(timer(drainMsOf(wiring), scheduler)))
  return concat(concat(drained$, calls$).pipe(ignoreElements()), holding.holdProposals(purpose))
}
