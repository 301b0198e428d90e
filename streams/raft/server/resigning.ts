import {
  concat,
  concatMap,
  defer,
  exhaustMap,
  ignoreElements,
  map,
  merge,
  type Observable,
  of,
  Subject,
  switchMap,
  takeUntil,
  takeWhile,
  tap,
  timer,
} from 'rxjs'
import type { RaftEvent } from '../../../src/raft/event.js'
import type { Term } from '../../../src/raft/ids.js'
import { timeoutsOf } from '../../../src/raft/lag.js'
import { voterSets } from '../../../src/raft/state/configuration.js'
import { leads, type Server } from '../../../src/raft/state/server.js'
import { present } from '../../base/rx/present.js'
import { sinkOf } from '../loop/sink.js'
import { settle } from './closing.js'
import { keepsVote, losesVoteBy } from './trials.js'
import type { Draining, DrainingOf } from './wiring.js'

const hasOtherVoter = ({ id, log }: Server): boolean =>
  voterSets(log.configuration)
    .flat()
    .some((voter) => voter !== id)

/**
 * A leader steps down when its own removal or demotion is committed (§6), which would hide the outcomes of proposals in
 * flight. So that change waits until they have ended, for at most an election timeout. Later changes wait behind it.
 *
 *   requested  --r--------
 *   proposals  ppp-p-|         new ones wait for the end of the term
 *   events     ------r----
 *
 * Only a new term ends the wait of the followers. So the leader hands over if Raft refuses the change after all. The
 * only voter could not do that, and therefore settles nothing.
 */
export const withResigning =
  (drainingOf: DrainingOf): DrainingOf =>
  (context) => {
    const { state$: observed$, tuning, scheduler } = context
    const draining = drainingOf(context)
    let resignedTerm: Term | null = null
    const isResigning = (server: Server | null): boolean => server?.currentTerm === resignedTerm && leads(server)
    const isBusy = (server: Server): boolean =>
      isResigning(server) && (draining.drainFollowers() || server.commitIndex < server.log.lastIndex)

    const aroundMembers: Draining['aroundMembers'] = (members, transfer) =>
      sinkOf(['ConfigurationAppended', 'MembershipRefused'], (effect$, state$) => {
        const server = (): Server => present(state$)!
        const settled$ = new Subject<void>()
        const limit$ = defer(() => timer(timeoutsOf(server()).max, scheduler))
        const settling$ = settle(() => isBusy(server()), scheduler).pipe(ignoreElements(), takeUntil(limit$))
        const afterSettling = (event: RaftEvent): Observable<RaftEvent> => {
          if (!hasOtherVoter(server()) || !losesVoteBy(server(), event, scheduler.now())) return of(event)
          resignedTerm = server().currentTerm
          return concat(settling$, of(event)).pipe(tap(() => settled$.next()))
        }
        const handOverIfRefused$ = timer(tuning.heartbeatMs, tuning.electionTimeoutMs.max, scheduler).pipe(
          map(server),
          takeWhile((now) => isResigning(now) && keepsVote(now)),
          exhaustMap(() => transfer(null)),
          ignoreElements(),
        )
        return merge(settled$.pipe(switchMap(() => handOverIfRefused$)), members(effect$, state$).pipe(concatMap(afterSettling)))
      })

    return {
      ...draining,
      aroundMembers,
      isLeaderClosing: (term) => draining.isLeaderClosing(term) || isResigning(observed$.value),
      // `close()` waits for the change, which Raft would refuse during a transfer.
      drainFollowers: () => draining.drainFollowers() || isResigning(observed$.value),
    }
  }
