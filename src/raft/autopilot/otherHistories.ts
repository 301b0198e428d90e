import type { Condition } from '../conditions.js'
import type { NodeId } from '../ids.js'
import { refusedLeader } from '../rules/otherHistory.js'
import { isVoter, members, voterSets } from '../state/configuration.js'
import { contradictsBase } from '../state/contradiction.js'
import { leaderOf, type Server } from '../state/server.js'
import { heardWithin } from './discovery.js'
import { type AutopilotState, hasData } from './state.js'
import { namesText, type Status } from './status.js'
import { keptMs, recentMs } from './timing.js'

/* A replica learns of another history when it refuses a leader, or hears a status that contradicts its log. */

/** The incarnation must match too. A new directory may replay an old log in which its name was the only voter. */
export const isOnlyVoter = ({ id, incarnation, log: { configuration } }: Pick<Server, 'id' | 'incarnation' | 'log'>): boolean =>
  isVoter(configuration, { id, incarnation }) && voterSets(configuration).every((voters) => voters.length === 1 && voters[0] === id)

/**
 * The other names in `peers`, without those that the log records as removed. A founder that is not a member counts as
 * removed too, because older logs do not record removed names.
 *
 * The latest configuration counts even if it is not known to be committed, because the commitIndex cannot advance while
 * nobody leads. That is safe for an only voter. Its own disk commits that configuration, and the former voters have
 * already committed the joint configuration before it (§6).
 */
export const countedPeers = ({ settings, server, record }: AutopilotState): ReadonlyArray<NodeId> => {
  const { configuration } = server.log
  const { removed = [] } = configuration._tag === 'Joint' ? configuration.old : configuration
  const former = [...removed, ...(record.founding?.founders ?? []).map(({ id }) => id)]
  return [...settings.peers.keys()].filter((id) => id !== server.id && (members(configuration).includes(id) || !former.includes(id)))
}

/** `OtherHistory` if another history keeps this replica from serving, `OtherHistoryHeard` if it serves, or null. */
export const otherHistoryAt = (state: AutopilotState): Condition | null => {
  const { server } = state
  const leader = refusedLeader(server)
  const heard = heardOfOtherHistories(state)
  const others = leader === null ? heard.map(({ id }) => id).toSorted() : [leader]
  if (others.length === 0) return null
  const remedy = state.settings.hasOwnStorage === true ? remedyForDatabases : remedyForDirectories
  // The messages of a leader that runs from a copy are ignored, so only its status shows its history.
  const isLeftOut = leaderOf(server) === null && heard.some(({ failureTolerance }) => failureTolerance !== null)
  return leader !== null || isLeftOut || isOnlyVoter(server)
    ? { _tag: 'OtherHistory', message: otherHistoryText(server.id, others, remedy) }
    : { _tag: 'OtherHistoryHeard', message: `${causeText(server.id, others)} The two never mix. ${remedy}` }
}

/** Why the server `id` does not serve, and what to do. */
export const otherHistoryText = (id: NodeId, others: ReadonlyArray<NodeId>, remedy = remedyForDirectories): string =>
  `${causeText(id, others)} ${id} keeps its data, and serves nothing. ${remedy}`

const causeText = (id: NodeId, others: ReadonlyArray<NodeId>): string =>
  `${id} has another history than ${namesText(others)}, because a directory was restored or a machine was reverted.`

const remedyForDatabases =
  'Choose the side whose writes you keep, usually the one that serves. Stop the replicas of the other side, and keep a copy of each ' +
  'database there, because it has writes that the first side lacks. Then start those replicas empty (docs/repairs.md#two-histories).'

const remedyForDirectories =
  'Choose the side whose writes you keep, usually the one that serves. Stop the replicas of the other side, and move their ' +
  'directories away: `rxraft recover` can read the writes in them, on a machine that cannot reach the cluster. Then start those ' +
  'replicas empty (docs/repairs.md#two-histories).'

/**
 * An only voter waits as long as it hears of another history, so only recent statuses count for it. Other replicas
 * seldom probe, so older statuses count for them too.
 */
const heardOfOtherHistories = (state: AutopilotState): ReadonlyArray<Status> => {
  // If a name has a new directory, its status replaces the status of the former directory.
  const newest = new Map(heardWithin(state, isOnlyVoter(state.server) ? recentMs : keptMs).map((status) => [status.id, status]))
  return [...newest.values()].filter((status) => isOfOtherHistory(status, state))
}

/** True if the data of that replica can never be part of this replica's log. */
export const isOfOtherHistory = (other: Status, state: AutopilotState): boolean => {
  const { id, founding, committed, starts } = other
  const { server, record } = state
  if (!hasData(state) || !other.hasData || founding === null || record.founding === null) return false
  if (founding.clusterId !== record.founding.clusterId) return countedPeers(state).includes(id)
  // Nothing commits without an only voter, so its log has every committed entry.
  const isLacking = isOnlyVoter(server) && committed.index > server.commitIndex && server.log.termAt(committed.index) !== committed.term
  // A longer log with a later term contradicts this one only by where its terms began.
  return isLacking || contradictsBase(server, { ...committed, ...(starts && { starts }) })
}
