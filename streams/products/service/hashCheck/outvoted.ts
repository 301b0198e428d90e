import { type Condition, meanings, ranks } from '../../../../src/raft/conditions.js'
import type { NodeId } from '../../../../src/raft/ids.js'
import { memberOf } from '../../../../src/raft/state/configuration.js'
import { isOutvoted } from '../../../../src/products/service/hashCheck/hashCheck.js'
import type { Protocol } from '../../../loop/router.js'
import type { ServerStates } from '../../../server/life/majorChanges.js'
import type { HashChecked } from './checking.js'

/*
 * The Raft server of an outvoted replica. Its log is whole, so it goes on to vote and to acknowledge entries. It may
 * even be elected: if it alone has the newest entry, no other server can be. Then it passes on its log and hands over.
 */

/** Where a server finds the verdict of the last hash check. */
export interface Verdicts {
  readonly store$: { readonly value: HashChecked }
  readonly state$: ServerStates
}

/** An outvoted replica sends no snapshot, and nor does one that knows by itself that it is wrong. */
export const withholdingSnapshots = ({ store$ }: Verdicts, isStopped: () => boolean): Protocol => {
  // A server that has not read its own snapshot yet does not know its verdict.
  const mayBeWrong = (): boolean => store$.value.appliedIndex === 0 || isStopped()
  return { withholds: ({ _tag }) => _tag === 'InstallSnapshot' && mayBeWrong() }
}

/** The rank that the verdict gives another member. */
export const rankByHash = ({ store$, state$ }: Verdicts, id: NodeId): number => {
  const member = memberOf(state$.value!.log.configuration, id)
  return member !== undefined && isOutvoted(store$.value.hashCheck, member) ? meanings.Outvoted.rank : ranks.wanted
}

/** The condition of a replica while it is outvoted. */
export const outvotedCondition = (id: string): Condition => ({
  _tag: 'Outvoted',
  message: `${id} serves nothing, because the majority has another state. See docs/troubleshooting.md, "End an alarm".`,
})
