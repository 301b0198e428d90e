import {
  concat,
  concatMap,
  defer,
  EMPTY,
  filter,
  ignoreElements,
  merge,
  type Observable,
  of,
  switchMap,
  takeUntil,
  takeWhile,
  tap,
  timeout,
  timer,
} from 'rxjs'
import type { RaftEvent, RequestId } from '../../../../src/raft/event.js'
import { losesVoteBy, targetOf } from '../../../../src/raft/foresight.js'
import { timeoutsOf } from '../../../../src/raft/lag.js'
import { outsideRequests } from '../../../base/asyncContext.js'
import { present } from '../../../base/rx/present.js'
import { type Sink, sinkOf } from '../../loop/sink.js'
import { LeadershipTransfer, type TransferEvent } from '../../sinks/leadershipTransfer.js'
import type { LeaderWork } from '../life/leaderWork.js'
import type { Leaving, ServerContext, Transfer } from '../contract/wiring.js'

/*
 * The calls of a leader with work are bound to its term, so they would fail when it gives up the lead. Therefore the
 * work ends first, and then the bound calls in flight. Later calls are not bound, and may reach the next leader.
 *
 *   requested    ---r---------
 *   work         ---!-----^---     it begins again only if the hand-over has failed
 *   bound calls  ccc--|-------
 *   hand-over    -----^---#
 */

interface Leader extends Pick<ServerContext, 'state$' | 'scheduler'> {
  readonly work: LeaderWork
  /** It lets the other proposals end next. */
  readonly leaving: Leaving | undefined
  readonly transfer: Transfer
}

/** The longest wait for the bound calls. */
const settleMs = 5_000

/** Completes when the bound calls have ended, or none has ended for an election timeout, as at an unwell leader. */
const settled = ({ work, state$, scheduler }: Leader): Observable<never> =>
  work.boundCalls$.pipe(
    takeWhile((count) => count > 0),
    timeout({ each: timeoutsOf(state$.value!).max, with: () => EMPTY, scheduler }),
    ignoreElements(),
    takeUntil(timer(settleMs, scheduler)),
  )

/** After the other events, the end of the lead ends the pause. */
const hasFailed = ({ _tag }: TransferEvent): boolean => !['Started', 'Transferred', 'OtherLeader', 'Indeterminate'].includes(_tag)

/** A transfer that begins after the work. One that Raft would refuse does not disturb the work. */
export const transferAfterWork =
  (leader: Leader): Transfer =>
  (to) => {
    const { work, leaving, transfer, state$, scheduler } = leader
    if (state$.current === null || targetOf(state$.current, to, scheduler.now()) === null) return transfer(to)
    const progress = new LeadershipTransfer()
    outsideRequests(() => {
      const resume = work.pause()
      const transfer$ = defer(() => leaving?.transfer(to, transfer) ?? transfer(to))
      concat(settled(leader), transfer$).subscribe((event) => {
        progress.tell(event)
        if (hasFailed(event)) resume()
      })
    })
    return progress
  }

/** Wraps the sink `membership`. The leader's own removal or demotion waits for the work, and so do later changes. */
export const resignAfterWork = (members: Sink, leader: Leader): Sink =>
  sinkOf(['ConfigurationAppended', 'MembershipRefused'], (effect$, state$) => {
    let resigning: { readonly request: RequestId; readonly resume: () => void } | undefined
    const afterWork = (event: RaftEvent): Observable<RaftEvent> => {
      if (event._tag !== 'MembershipRequested' || !losesVoteBy(present(state$)!, event, leader.scheduler.now())) return of(event)
      resigning?.resume()
      resigning = { request: event.request, resume: leader.work.pause() }
      return concat(settled(leader), leader.leaving?.resign(event) ?? of(event))
    }
    const afterRefusal$ = effect$.pipe(
      filter(({ _tag, request }) => _tag === 'MembershipRefused' && request === resigning?.request),
      tap(() => resigning?.resume()),
      switchMap(() => leader.leaving?.afterRefusal(leader.transfer) ?? EMPTY),
    )
    return merge(afterRefusal$, members(effect$, state$).pipe(concatMap(afterWork)))
  })
