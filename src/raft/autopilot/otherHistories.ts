import type { Condition } from '../conditions.js'
import type { NodeId } from '../ids.js'
import { refusedLeader } from '../rules/otherHistory.js'
import { isVoter, members, voterSets } from '../state/configuration.js'
import { contradicts } from '../state/contradiction.js'
import { leaderOf, type Server } from '../state/server.js'
import { heardWithin } from './discovery.js'
import { type AutopilotState, hasData } from './state.js'
import { namesText, type Status } from './status.js'
import { keptMs, recentMs } from './timing.js'

/* What a replica knows of histories that cannot be its own: from a leader that it has refused, and from statuses. */

/** A new directory is not the only voter, although it may read the log of a time when its name was. */
export const isOnlyVoter = ({ id, incarnation, log: { configuration } }: Pick<Server, 'id' | 'incarnation' | 'log'>): boolean =>
  isVoter(configuration, { id, incarnation }) && voterSets(configuration).every((voters) => voters.length === 1 && voters[0] === id)

/**
 * The other names in `peers`, without those that the log records as removed. A founder that is no member was removed
 * too, perhaps by a release that did not record names.
 *
 * The latest configuration counts, because a commitIndex may be behind for as long as nobody leads. An only voter loses
 * nothing by that: its own disk commits the entry, and the former voters have committed the joint one before it (§6).
 */
export const countedPeers = ({ settings, server, record }: AutopilotState): ReadonlyArray<NodeId> => {
  const { configuration } = server.log
  const { removed = [] } = configuration._tag === 'Joint' ? configuration.old : configuration
  const former = [...removed, ...(record.founding?.founders ?? []).map(({ id }) => id)]
  return [...settings.peers.keys()].filter((id) => id !== server.id && (members(configuration).includes(id) || !former.includes(id)))
}

/** `OtherHistory` if this replica must not serve because of one, `OtherHistoryHeard` if it serves on, or else null. */
export const otherHistoryAt = (state: AutopilotState): Condition | null => {
  const { server } = state
  const leader = refusedLeader(server)
  const heard = heardOfOtherHistories(state)
  const others = leader === null ? heard.map(({ id }) => id).toSorted() : [leader]
  if (others.length === 0) return null
  const cause = `${server.id} has another history than ${namesText(others)}, because a directory was restored or a machine was reverted.`
  // A leader that runs from a copy is refused before its entries are seen.
  const isLeftOut = leaderOf(server) === null && heard.some(({ failureTolerance }) => failureTolerance !== null)
  return leader !== null || isLeftOut || isOnlyVoter(server)
    ? { _tag: 'OtherHistory', message: `${cause} ${server.id} keeps its data, and serves nothing. ${remedy}` }
    : { _tag: 'OtherHistoryHeard', message: `${cause} The two never mix. ${remedy}` }
}

const remedy =
  'Choose the side whose writes you keep, usually the one that serves. Stop the replicas of the other side, and move their ' +
  'directories away: `rxraft recover` can read the writes in them, on a machine that cannot reach the cluster. Then start those ' +
  'replicas empty (docs/lost-data.md#two-histories).'

/** An only voter waits while it hears them, so it goes by recent statuses. Other replicas probe seldom. */
const heardOfOtherHistories = (state: AutopilotState): ReadonlyArray<Status> => {
  // A new directory under a name replaces what the former one has said.
  const newest = new Map(heardWithin(state, isOnlyVoter(state.server) ? recentMs : keptMs).map((status) => [status.id, status]))
  return [...newest.values()].filter((status) => isOfOtherHistory(status, state))
}

/** True if the data of that replica can never be part of this replica's log. */
export const isOfOtherHistory = (other: Status, state: AutopilotState): boolean => {
  const { id, founding, committed } = other
  const { server, record } = state
  if (!hasData(state) || !other.hasData || founding === null || record.founding === null) return false
  if (founding.clusterId !== record.founding.clusterId) return countedPeers(state).includes(id)
  if (committed === undefined) return false
  // Nothing commits without an only voter, so its log has every committed entry.
  const isLacking = isOnlyVoter(server) && committed.index > server.commitIndex && server.log.termAt(committed.index) !== committed.term
  return isLacking || contradicts(server, committed.index, committed.term)
}
