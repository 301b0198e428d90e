import { voterSets } from '../state/configuration.js'
import type { Decisions } from '../decision.js'
import { logIndex, type LogIndex } from '../ids.js'
import { quorumValue } from '../quorum.js'
import type { LeaderDraft } from '../state/server.js'
import { applyCommitted } from './allServers.js'
import { sendCommitNotices } from './commitNotice.js'
import { configurationCommitted } from './membership.js'
import { scheduleFlush } from './shared.js'

/**
 * Rules for Servers, "Leaders": "If there exists an N such that N > commitIndex, a majority of
 * matchIndex[i] ≥ N, and log[N].term == currentTerm: set commitIndex = N (§5.3, §5.4)."
 *
 * §5.4.2: "Raft never commits log entries from previous terms by counting replicas." They are committed with the first
 * entry of the leader's own term (Figure 8 shows why). Terms never decrease in a log, so it is enough to look at the
 * majority's index.
 */
export const advanceCommit = (leader: LeaderDraft): Decisions => {
  const { id, role, log, writeProgress, commitIndex, currentTerm } = leader
  const N = logIndex(
    quorumValue(voterSets(log.configuration), (voter) => (voter === id ? writeProgress.index : (role.follower(voter)?.matchIndex ?? 0))),
  )
  const ofOwnTerm = log.termAt(N) === currentTerm
  if (N > commitIndex && ofOwnTerm) {
    leader.commitIndex = N
    const decisions = leader.settings.oneWayCommits === true ? notifyAndApply(leader) : applyAndFlush(leader)
    return isConfigurationCommitted(leader, commitIndex) ? [...decisions, ...configurationCommitted(leader)] : decisions
  }
  return applyCommitted(leader)
}

/** The state machine's answers make clients propose, and those commands then leave with the new commitIndex. */
const applyAndFlush = (leader: LeaderDraft): Decisions => [...applyCommitted(leader), scheduleFlush]

/** The followers apply at the same time as the leader. A flush is left for those without a notice, and for reads. */
const notifyAndApply = (leader: LeaderDraft): Decisions => {
  const notices = sendCommitNotices(leader)
  const needsFlush = notices.length < leader.role.followers.length || leader.role.reads.length > 0
  return [...notices, ...(needsFlush ? applyAndFlush(leader) : applyCommitted(leader))]
}

/**
 * True if the latest configuration is committed and this leader must act on it. Either it has just been committed, or a
 * former leader committed it and did not complete it.
 */
const isConfigurationCommitted = ({ log, commitIndex }: LeaderDraft, before: LogIndex): boolean =>
  log.configurationIndex <= commitIndex && (log.configurationIndex > before || log.configuration._tag === 'Joint')
