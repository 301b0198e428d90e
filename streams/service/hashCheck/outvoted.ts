import { filter } from 'rxjs'
import type { Condition } from '../../../src/raft/conditions.js'
import type { Network } from '../../raft/network/network.js'

/*
 * The Raft server of an outvoted replica. Its log is whole, so it goes on to vote and to acknowledge entries. It may
 * even be elected: if it alone has the newest entry, no other server can be. Then it passes on its log and hands over.
 */

/** The same network, which loses every snapshot while `withholds` is true. */
export const withholdingSnapshots = (network: Network, withholds: () => boolean): Network => {
  const withholding: Network = (message$, user) =>
    network(message$.pipe(filter(({ _tag }) => _tag !== 'InstallSnapshot' || !withholds())), user)
  // `createRaft` says what is wrong with anything else.
  return typeof network === 'function' ? Object.assign(withholding, network) : network
}

const advice = 'See docs/hash-checks.md, "End an alarm".'

/** The condition of a replica while it is outvoted. */
export const outvotedCondition = (id: string, stopIfOutvoted: boolean): Condition =>
  stopIfOutvoted
    ? { _tag: 'Outvoted', message: `${id} serves nothing, because the majority has another state. ${advice}` }
    : { _tag: 'OutvotedServing', message: `${id} still serves, although the majority has another state. ${advice}` }
