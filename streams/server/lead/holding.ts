import { concat, defer, EMPTY, exhaustMap, ignoreElements, map, type Observable, of, takeWhile, timer } from 'rxjs'
import { holdProtocol, holdsProposals } from '../../../src/raft/beside/holding.js'
import {
  type LeavingAnswer,
  holdsOwnProposals,
  isTransferring,
  leavingProtocol,
  owesHandOver,
  proceed,
  type Purpose,
} from '../../../src/raft/beside/leaving.js'
import type { Protocol } from '../../loop/router.js'
import type { ServerConfig } from '../contract/config.js'
import type { ServerContext, Transfer } from '../contract/wiring.js'
import { runProtocol } from '../life/runProtocol.js'
import { untilIdle } from '../life/untilIdle.js'

/** How all servers hold their proposals while the leader leaves (src/raft/beside/leaving.ts). */
export interface Holding extends Protocol {
  /** Begins the hold ahead of `holdProposals`. */
  readonly announce: (purpose: Purpose) => void
  /** Holds new proposals, and answers once, when those in flight have ended. */
  readonly holdProposals: (purpose: Purpose) => Observable<LeavingAnswer>
  /** Ends the hold of a transfer that has failed. */
  readonly endTransfer: (purpose: Purpose) => void
  /** Hands over if the change that Raft has just refused was a resignation, for which the followers hold. */
  readonly afterRefusal: (transfer: Transfer) => Observable<never>
  /** True while new proposals must wait, because the leader of this term plans to leave. */
  readonly isHeld: (term: number) => boolean
  /** True from the request of a transfer until its outcome is known. */
  readonly isTransferring: () => boolean
}

/** Proposals can be held where they are forwarded, or wait for a leader. A service repeats its own instead. */
export const holdingOf = <C, R>(config: ServerConfig<C, R>): Holding =>
  (config.tuning.forwardProposals || config.leaderWaitMs !== undefined) && config.wiring.hasSessions !== true
    ? createHolding(config)
    : noHolding

export const noHolding: Holding = {
  announce: () => undefined,
  holdProposals: () => of(proceed),
  endTransfer: () => undefined,
  afterRefusal: () => EMPTY,
  isHeld: () => false,
  isTransferring: () => false,
}

/** Runs `leavingProtocol` for a leader, and `holdProtocol` for a follower. */
const createHolding = (context: ServerContext): Holding => {
  const { server, tuning, scheduler } = context
  const hold = runProtocol(holdProtocol, context)
  const { message$, state, dispatch } = runProtocol(leavingProtocol, context)
  const isSo = (holds: typeof owesHandOver): boolean => server() !== null && holds(state(), server()!)
  return {
    ...hold,
    message$,
    announce: (purpose) => void dispatch({ _tag: 'Asked', purpose }),
    holdProposals: (purpose) => {
      let answer = proceed
      // A server that has stopped takes no step.
      const mustWait = (): boolean => (answer = dispatch({ _tag: 'Asked', purpose })[0] ?? proceed)._tag === 'Wait'
      const begin$ = defer(() => {
        dispatch({ _tag: 'Begun', purpose })
        return of(answer)
      })
      return concat(untilIdle(mustWait, scheduler).pipe(ignoreElements()), begin$)
    },
    endTransfer: (purpose) => void dispatch({ _tag: 'TransferEnded', purpose }),
    afterRefusal: (transfer) =>
      timer(tuning.heartbeatMs, tuning.electionTimeoutMs.max, scheduler).pipe(
        map(() => isSo(owesHandOver)),
        takeWhile((owes) => owes),
        exhaustMap(() => transfer(null)),
        ignoreElements(),
      ),
    isHeld: (term) => holdsProposals(hold.state(), term, scheduler.now()) || isSo(holdsOwnProposals),
    isTransferring: () => isTransferring(state()),
  }
}
