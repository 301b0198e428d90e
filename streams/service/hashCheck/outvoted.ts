import { defer, EMPTY, filter, ignoreElements, type Observable, type SchedulerLike, subscribeOn } from 'rxjs'
import { type HashCheck, isOutvoted } from '../../../src/service/hashCheck/hashCheck.js'
import type { NodeId } from '../../../src/raft/ids.js'
import { isSilent } from '../../../src/raft/rules/checkQuorum.js'
import { voterSets } from '../../../src/raft/state/configuration.js'
import type { Server } from '../../../src/raft/state/server.js'
import { duringLead } from '../../raft/server/whileLeading.js'
import type { Network } from '../../raft/network/network.js'
import { present } from '../../base/rx/present.js'
import { repeatAfter } from '../../base/rx/repeating.js'
import type { Raft } from '../../raft/server/raftServer.js'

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

const retryMs = 200

/** Hands over whenever this server leads. Emits nothing. */
export const handingOver = (
  raft: Pick<Raft, 'role$' | 'state$' | 'transferLeadership'>,
  check: () => HashCheck | null,
  scheduler: SchedulerLike,
): Observable<never> =>
  duringLead(
    raft.role$,
    defer(() => {
      const server = present(raft.state$)
      const to = server && successorOf(server, check())
      return to === null ? EMPTY : raft.transferLeadership(to)
    }).pipe(repeatAfter(retryMs, scheduler), subscribeOn(scheduler), ignoreElements()),
  )

/** The voter with most of the log, among those that answer, are not outvoted, and need no snapshot. */
const successorOf = ({ role, log }: Server, check: HashCheck | null): NodeId | null => {
  const voters = voterSets(log.configuration).flat()
  const able = (role._tag === 'Leader' ? role.followers : []).filter(
    (one) => voters.includes(one.id) && !isSilent(one) && one.flow !== 'Snapshot' && !isOutvoted(check, { id: one.id, incarnation: null }),
  )
  return able.sort((a, b) => b.matchIndex - a.matchIndex)[0]?.id ?? null
}
