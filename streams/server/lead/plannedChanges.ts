import { concatMap, defer, EMPTY, filter, map, merge, Observable, of, switchMap, takeUntil, takeWhile, tap, timeout, timer } from 'rxjs'
import type { Purpose } from '../../../src/raft/beside/leaving.js'
import type { RaftEvent, RequestId } from '../../../src/raft/event.js'
import { losesVoteBy, targetOf } from '../../../src/raft/foresight.js'
import type { NodeId } from '../../../src/raft/ids.js'
import { timeoutsOf } from '../../../src/raft/lag.js'
import { present } from '../../base/rx/present.js'
import { type Sink, sinkOf } from '../../loop/sink.js'
import type { TransferProgress } from '../../sinks/leadershipTransfer.js'
import { stopped } from '../../sinks/stopped.js'
import type { Transfer } from '../contract/wiring.js'
import { leave, type Leaver } from './leave.js'

/* A transfer and a resignation reach Raft when the leader is ready to leave. If Raft refuses, its work begins again. */

/** The longest wait for the bound calls. */
const maxWaitMs = 5_000

/**
 * A call that is bound to this term would fail at the next leader, which other calls may reach. Completes when the
 * bound calls have ended, or none has ended for an election timeout, as at an unwell leader.
 */
const boundCalls = ({ work, state$, scheduler }: Leaver): Observable<unknown> =>
  defer(() =>
    work.boundCalls$.pipe(
      takeWhile((count) => count > 0),
      timeout({ each: timeoutsOf(state$.value!).max, with: () => EMPTY, scheduler }),
      takeUntil(timer(maxWaitMs, scheduler)),
    ),
  )

/** After the other events, the end of the lead ends the pause. */
const hasFailed = ({ _tag }: TransferProgress): boolean => !['Started', 'Transferred', 'OtherLeader', 'Indeterminate'].includes(_tag)

/** It is cold. Its subscriber can call it off while it waits for the work and the runs, and not later. */
export type PlannedTransfer = (to: NodeId | null, isUrgent?: boolean) => Observable<TransferProgress>

/** A transfer that Raft would refuse does not disturb the work. */
export const plannedTransferOf =
  (leaver: Leaver, transfer: Transfer): PlannedTransfer =>
  (to, isUrgent) =>
    new Observable((subscriber) => {
      const { work, holding, state$, scheduler } = leaver
      if (state$.current === null || targetOf(state$.current, to, scheduler.now()) === null) return transfer(to).subscribe(subscriber)
      const purpose: Purpose = { _tag: 'Transfer', to }
      let isDrained = false
      const calls$ = boundCalls(leaver).pipe(tap({ subscribe: () => (isDrained = true) }))
      const transfer$ = defer(() => (state$.current === null ? of(stopped) : transfer(to)))
      const running = leave(leaver, purpose, calls$, isUrgent)
        .pipe(concatMap((answer): Observable<TransferProgress> => (answer._tag === 'Transferring' ? of(answer) : transfer$)))
        .subscribe({
          next: (event) => {
            // The hold ends before the caller learns of a failure, so that the caller can try again at once.
            if (event._tag !== 'Started') holding.endTransfer(purpose)
            subscriber.next(event)
            if (hasFailed(event)) work.resume(purpose)
          },
          complete: () => subscriber.complete(),
        })
      return () => {
        if (isDrained) return
        running.unsubscribe()
        work.resume(purpose)
      }
    })

/** Wraps the sink `membership`. The leader's own removal or demotion waits until it may leave, as do later changes. */
export const withResignations = (members: Sink, leaver: Leaver, transfer: Transfer): Sink =>
  sinkOf(['ConfigurationAppended', 'MembershipRefused'], (effect$, state$) => {
    const { work, holding, scheduler } = leaver
    let resigning: { readonly request: RequestId; readonly purpose: Purpose } | undefined
    const whenReady = (change: RaftEvent): Observable<RaftEvent> => {
      if (change._tag !== 'MembershipRequested' || !losesVoteBy(present(state$)!, change, scheduler.now())) return of(change)
      if (resigning !== undefined) work.resume(resigning.purpose)
      resigning = { request: change.request, purpose: { _tag: 'Resign', change } }
      return leave(leaver, resigning.purpose, boundCalls(leaver)).pipe(map(() => change))
    }
    const afterRefusal$ = effect$.pipe(
      filter(({ _tag, request }) => _tag === 'MembershipRefused' && request === resigning?.request),
      tap(() => work.resume(resigning!.purpose)),
      switchMap(() => holding.afterRefusal(transfer)),
    )
    return merge(afterRefusal$, members(effect$, state$).pipe(concatMap(whenReady)))
  })
