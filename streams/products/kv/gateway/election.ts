import { defer, EMPTY, ignoreElements, type Observable, type SchedulerLike, takeUntil, takeWhile, timer } from 'rxjs'
import { isElectable } from '../../../../src/raft/rules/membership.js'
import { leaderOf, type Server } from '../../../../src/raft/state/server.js'
import { present } from '../../../base/rx/present.js'

/** Most elections and transfers are decided by then. A server that is cut off delays a client for no longer. */
export const electionWaitMs = 100

/** True for a voter that knows no leader, or whose leader's process has ended. It hears of the next one first. */
const isElecting = (server: Server): boolean =>
  isElectable(server) && server.role._tag !== 'Leader' && (leaderOf(server) === null || server.counters.leaderEndedAt !== null)

/** Completes when this server knows a leader again, or after `electionWaitMs`; at once if it elects none. */
export const election = (state$: Observable<Server>, scheduler: SchedulerLike): Observable<never> =>
  defer(() => {
    const state = present(state$)
    if (state === null || !isElecting(state)) return EMPTY
    return state$.pipe(takeWhile(isElecting), ignoreElements(), takeUntil(timer(electionWaitMs, scheduler)))
  })
