import { isFounder } from '../../../src/raft/autopilot/bootstrap.js'
import type { Directory, Founding, Status } from '../../../src/raft/autopilot/status.js'
import { byCodeUnit, type NodeId } from '../../../src/raft/ids.js'
import type { Message } from '../../../src/raft/messages.js'
import type { Address } from '../../../src/raft/state/address.js'
import { incarnationOf } from '../../../src/raft/state/configuration.js'
import type { Server } from '../../../src/raft/state/server.js'
import type { PeerAddresses } from './peerPort.js'

/* Questions of the autopilot about the state of its server. */

/** A snapshot that is arriving counts, because it may be complete at any moment. */
export const hasEntries = ({ log, snapshots }: Server): boolean => log.lastIndex > 0 || snapshots.receiving !== null

/** True if its log names this data directory as a member. */
export const isMember = ({ id, incarnation, log }: Server): boolean => incarnationOf(log.configuration, id) === incarnation

/**
 * Every replica in `peers` is ready for a first election while it is empty. One that has only joined must not take
 * part: with other empty ones it would begin a second history under the identity of the first.
 */
export const maySend = ({ _tag }: Message, self: Directory, founding: Founding | null, hasData: boolean): boolean =>
  hasData || (founding !== null && isFounder(self, founding)) || !votes.has(_tag)

const votes = new Set<Message['_tag']>(['PreVote', 'PreVoteReply', 'RequestVote', 'RequestVoteReply'])

/**
 * The addresses for Raft. A replica's own word about its address counts more than `peers`. Of two processes with one
 * name, a leader is called first, because this server's configuration may be outdated. Then comes the member. `heard`
 * is oldest first, and `recent` is its end.
 */
export const addressesFor = (
  { log }: Server,
  peers: ReadonlyMap<NodeId, Address>,
  heard: ReadonlyArray<Status>,
  recent: ReadonlyArray<Status>,
): PeerAddresses => {
  const rank = (status: Status): number => {
    if (status.failureTolerance !== null && recent.includes(status)) return 3
    return incarnationOf(log.configuration, status.id) === status.incarnation ? 2 : Number(status.hasData)
  }
  const ranked = heard.toSorted((a, b) => rank(a) - rank(b))
  return Object.fromEntries([...peers, ...ranked.map(({ id, address }) => [id, address] as const)].toSorted(([a], [b]) => byCodeUnit(a, b)))
}
