import { type Condition, meanings, ranks } from '../../../src/raft/conditions.js'
import type { NodeId } from '../../../src/raft/ids.js'
import { memberOf } from '../../../src/raft/state/configuration.js'
import { isOutvoted } from '../../../src/service/hashCheck/hashCheck.js'
import type { Protocol } from '../../raft/loop/router.js'
import type { ServerStates } from '../../raft/server/milestones.js'
import type { HashChecked } from './checking.js'

/*
 * The Raft server of an outvoted replica. Its log is whole, so it goes on to vote and to acknowledge entries. It may
 * even be elected: if it alone has the newest entry, no other server can be. Then it passes on its log and hands over.
 */

/** Where a server finds the verdict of the last hash check, and what it does about it. */
export interface Verdicts {
  readonly store$: { readonly value: HashChecked }
  readonly state$: ServerStates
  readonly stopIfOutvoted: boolean
}

/** A replica that has stopped serving sends no snapshot. */
export const withholdingSnapshots = ({ store$, state$, stopIfOutvoted }: Verdicts): Protocol => {
  // A server that has not read its own snapshot yet does not know its verdict.
  const mayBeWrong = (): boolean => store$.value.appliedIndex === 0 || isOutvoted(store$.value.hashCheck, state$.value!)
  return stopIfOutvoted ? { withholds: ({ _tag }) => _tag === 'InstallSnapshot' && mayBeWrong() } : {}
}

/** The rank that the verdict gives another member, if that has the same `stopIfOutvoted`. */
export const rankByHash = ({ store$, state$, stopIfOutvoted }: Verdicts, id: NodeId): number => {
  const member = memberOf(state$.value!.log.configuration, id)
  if (member === undefined || !isOutvoted(store$.value.hashCheck, member)) return ranks.wanted
  return stopIfOutvoted ? meanings.Outvoted.rank : meanings.OutvotedServing.rank
}

const advice = 'See docs/conditions.md, "End an alarm".'

/** The condition of a replica while it is outvoted. */
export const outvotedCondition = (id: string, stopIfOutvoted: boolean): Condition =>
  stopIfOutvoted
    ? { _tag: 'Outvoted', message: `${id} serves nothing, because the majority has another state. ${advice}` }
    : { _tag: 'OutvotedServing', message: `${id} still serves, although the majority has another state. ${advice}` }
