import { concat, defer, exhaustMap, ignoreElements, map, type Observable, of, takeWhile, tap, timer } from 'rxjs'
import { holdProtocol, holdsProposals } from '../../../../src/raft/beside/holding.js'
import {
  type Answer,
  holdsOwnProposals,
  isTransferring,
  leavingProtocol,
  owesHandOver,
  proceed,
  type Purpose,
} from '../../../../src/raft/beside/leaving.js'
import type { TransferEvent } from '../../sinks/leadershipTransfer.js'
import { runProtocol } from '../life/runProtocol.js'
import { settle } from '../life/settle.js'
import type { LeavingOf } from '../contract/wiring.js'

const close: Purpose = { _tag: 'Close' }

/** Runs `leavingProtocol` for a leader, and `holdProtocol` for a follower. */
export const leavingGently: LeavingOf = (context) => {
  const { server, tuning, scheduler } = context
  const hold = runProtocol(holdProtocol, context)
  let answer = proceed
  const { message$, state, dispatch } = runProtocol(leavingProtocol, context, (effect) => (answer = effect))
  const ask = (purpose: Purpose): Answer => {
    answer = proceed // A server that has stopped takes no step.
    dispatch({ _tag: 'Asked', purpose })
    return answer
  }
  /** Asks until the purpose need not wait, and then acts on the last answer. */
  const inTurn = <T>(purpose: Purpose, act: (answer: Answer) => Observable<T>): Observable<T> => {
    let last = proceed
    const act$ = defer(() => {
      dispatch({ _tag: 'Begun', purpose })
      return act(last)
    })
    return concat(settle(() => (last = ask(purpose))._tag === 'Wait', scheduler).pipe(ignoreElements()), act$)
  }
  const isSo = (holds: typeof owesHandOver): boolean => server() !== null && holds(state(), server()!)
  return {
    ...hold,
    message$,
    holdsProposals: (term) => holdsProposals(hold.state(), term, scheduler.now()) || isSo(holdsOwnProposals),
    isTransferring: () => isTransferring(state()),
    holdsClose: () => ask(close)._tag === 'Wait',
    transfer: (to, transfer) => {
      const purpose: Purpose = { _tag: 'Transfer', to }
      const event$ = inTurn<TransferEvent>(purpose, (last) => (last._tag === 'Transferring' ? of(last) : transfer(to)))
      // The plan ends before the caller learns of a failure, so that the caller can try again at once.
      return event$.pipe(tap(({ _tag }) => _tag !== 'Started' && dispatch({ _tag: 'TransferEnded', purpose })))
    },
    resign: (change) => inTurn({ _tag: 'Resign', change }, () => of(change)),
    afterRefusal: (transfer) =>
      timer(tuning.heartbeatMs, tuning.electionTimeoutMs.max, scheduler).pipe(
        map(() => isSo(owesHandOver)),
        takeWhile((owes) => owes),
        exhaustMap(() => transfer(null)),
        ignoreElements(),
      ),
  }
}
