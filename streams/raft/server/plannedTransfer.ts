import { concat, defer, ignoreElements, takeUntil, timer } from 'rxjs'
import type { NodeId } from '../../../src/raft/ids.js'
import { timeoutsOf } from '../../../src/raft/lag.js'
import { leads } from '../../../src/raft/state/server.js'
import { outsideRequests } from '../../base/asyncContext.js'
import { LeadershipTransfer } from '../sinks/leadershipTransfer.js'
import { settle } from './closing.js'
import { targetOf } from './trials.js'
import type { Draining, DrainingOf } from './wiring.js'

type Plan =
  | { readonly _tag: 'None' }
  /** The proposals in flight end. New ones wait, also those of the leader. */
  | { readonly _tag: 'Settling'; readonly term: number; readonly to: NodeId }
  /** Raft hands over. New proposals still wait. */
  | { readonly _tag: 'HandingOver'; readonly term: number }

/** Settling and handing over take an election timeout each, and Raft notices the end of the second at a heartbeat. */
const timeoutsOfPause = 3

/**
 * During a transfer, Raft refuses proposals, and the new term hides the outcomes of those in flight. So the followers
 * pause their forwarding first, and the transfer waits for the proposals in flight, for at most an election timeout.
 *
 *   requested  --r----------
 *   forwarded  ppp-p------pp     the pause ends with the term, or when the transfer has failed
 *   transfer   ------^---|
 */
export const withPlannedTransfers =
  (drainingOf: DrainingOf): DrainingOf =>
  (context) => {
    const { state$, scheduler } = context
    const draining = drainingOf(context)
    let plan: Plan = { _tag: 'None' }
    const leadsIn = (term: number): boolean => state$.current?.currentTerm === term && leads(state$.current)
    const isPlanned = (): boolean => plan._tag !== 'None' && leadsIn(plan.term)
    const isSettling = (): boolean => plan._tag === 'Settling' && isPlanned()
    const isBusy = (): boolean => isSettling() && (draining.areFollowersBusy() || state$.value!.commitIndex < state$.value!.log.lastIndex)

    const aroundTransfers: Draining['aroundTransfers'] = (transfer) => {
      const begin = (term: number, target: NodeId, to: NodeId | null, progress: LeadershipTransfer): void => {
        const timeoutMs = timeoutsOf(state$.value!).max
        plan = { _tag: 'Settling', term, to: target }
        draining.pauseFollowers(timeoutsOfPause * timeoutMs)
        const settled$ = settle(isBusy, scheduler).pipe(ignoreElements(), takeUntil(timer(timeoutMs, scheduler)))
        const transfer$ = defer(() => {
          plan = { _tag: 'HandingOver', term }
          return transfer(to)
        })
        // The plan ends before the caller learns of a failure, so that the caller can try again at once.
        const end = (): void => {
          if (leadsIn(term)) draining.pauseFollowers(0)
          if (plan._tag !== 'None' && plan.term === term) plan = { _tag: 'None' }
        }
        concat(settled$, transfer$).subscribe((event) => {
          if (event._tag !== 'Started') end()
          progress.tell(event)
        })
      }
      return (to) => {
        const progress = new LeadershipTransfer()
        const server = state$.current
        if (plan._tag === 'Settling' && isPlanned()) progress.tell({ _tag: 'Transferring', to: plan.to })
        else {
          const target = server && targetOf(server, to, scheduler.now())
          if (server === null || target === null) return transfer(to)
          outsideRequests(() => begin(server.currentTerm, target, to, progress))
        }
        return progress
      }
    }

    return {
      ...draining,
      aroundTransfers,
      isLeaderClosing: (term) => draining.isLeaderClosing(term) || isPlanned(),
      isTransferring: () => plan._tag !== 'None',
      // `close()` waits for the transfer, because Raft would refuse a second one.
      drainFollowers: () => draining.drainFollowers() || isPlanned(),
    }
  }
