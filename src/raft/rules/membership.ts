import { either } from 'fp-ts'
import type { Decision, Decisions } from '../decision.js'
import type { RequestId } from '../event.js'
import { after, before, type Incarnation, logIndex, type LogIndex, type NodeId } from '../ids.js'
import type { MembershipRefusal } from '../membershipRefusal.js'
import { isQuorum } from '../quorum.js'
import type { Settings } from '../settings.js'
import {
  type Configuration,
  incarnationOf,
  isVoter,
  type Member,
  members,
  membersOf,
  type Simple,
  voterSets,
} from '../state/configuration.js'
import { configurationBytes, configurationEntry, noopEntry } from '../state/entry.js'
import type { Log } from '../state/log.js'
import { changed, type MembershipChange } from '../state/membershipChange.js'
import type { Progress } from '../state/progress.js'
import { leaderOf, type LeaderDraft, type ServerDraft } from '../state/server.js'
import { commonVersions, newestVersion } from '../state/version.js'
import { answers } from './checkQuorum.js'
import { becomeFollower } from './followers.js'
import { scheduleFlush, transferInProgress } from './shared.js'
import { nameSuccessor } from './transfer.js'

/**
 * §6, "Cluster membership changes". A configuration is an entry of the log. Each server uses the latest one in its log,
 * committed or not. The log itself knows it (log.ts), and truncation takes it back.
 */

/** A leader appends the configuration that results from `change`, one change at a time. */
export const changeMembership = (leader: LeaderDraft, request: RequestId, change: MembershipChange, at: number): Decisions => {
  const { configuration } = leader.log
  const inFlight = transferInProgress(leader)
  if (inFlight !== null) return [membershipRefused(request, inFlight)]
  const early = tooEarly(leader)
  if (early !== null) return [membershipRefused(request, early), ...openTerm(leader)]
  const next = changed(configuration as Simple, permitted(change, leader.settings), leader.role.followers)
  if (either.isLeft(next)) return [membershipRefused(request, next.left)]
  // A member can be added only to replace its former data directory.
  const isReplaced = change.add?.some(({ id }) => id === leader.id) === true
  if (isReplaced) return [membershipRefused(request, { _tag: 'InvalidChange', why: 'ReplacedLeader', id: leader.id })]
  const unready = notReady(leader, change.promote ?? [])
  if (unready !== null) return [membershipRefused(request, unready)]
  const missing = change.force === true ? [] : missingIn(leader, next.right)
  if (missing.length > 0) return [membershipRefused(request, { _tag: 'NoMajorityAnswers', missing })]
  if (!fitsInLog(leader, next.right)) return [membershipRefused(request, { _tag: 'Overloaded', limit: 'maxLogBytes' })]
  appendConfiguration(leader, next.right)
  const { currentTerm: term, log } = leader
  leader.role = leader.role.forgetting(change.remove ?? []).following(others(leader), after(log.lastIndex), at)
  return [{ _tag: 'ConfigurationAppended', request, term, index: log.lastIndex, configuration: next.right }, scheduleFlush]
}

/** Only a service that holds its version may name versions, and none at which the leader itself would stop. */
const permitted = ({ versions, ...change }: MembershipChange, { holdsVersion, stateMachineVersion }: Settings): MembershipChange =>
  versions === undefined || holdsVersion !== true
    ? change
    : { ...change, versions: commonVersions([versions, { version: newestVersion, stateMachineVersion }]) }

/** A server that does not lead changes no members. */
export const refuseMembership = (server: ServerDraft, request: RequestId): Decisions => [
  membershipRefused(request, { _tag: 'NotLeader', leader: leaderOf(server) }),
]

const membershipRefused = (request: RequestId, refusal: MembershipRefusal): Decision => ({ _tag: 'MembershipRefused', request, refusal })

/**
 * One change at a time (§6). And no change before an entry of the leader's own term is committed: the log may lack a
 * configuration that a former leader has appended (the correction of 2015 to thesis §4.1).
 */
export const tooEarly = ({ log, commitIndex, currentTerm }: LeaderDraft): MembershipRefusal | null => {
  if (log.termAt(commitIndex) !== currentTerm) return { _tag: 'TermNotCommitted' }
  const isDone = log.configurationIndex <= commitIndex && log.configuration._tag === 'Simple'
  return isDone ? null : { _tag: 'ChangeInFlight', index: log.configurationIndex }
}

/**
 * A leader that did not open its term with a no-op (`leaderNoop`) appends one now, so that the change is soon possible.
 */
export const openTerm = (leader: LeaderDraft): Decisions => {
  const { log, currentTerm } = leader
  if (log.lastTerm === currentTerm) return []
  leader.log = log.append([noopEntry(currentTerm)])
  return [scheduleFlush]
}

/** Thesis §4.2.1: a learner that is far behind would hold up commitment as a voter. */
const notReady = (leader: LeaderDraft, promoted: ReadonlyArray<NodeId>): MembershipRefusal | null => {
  const { role, log, settings } = leader
  for (const id of promoted) {
    const progress = role.follower(id)
    if (progress === undefined || !isCaughtUp(progress, log, settings))
      return { _tag: 'NotCaughtUp', id, matchIndex: progress?.matchIndex ?? logIndex(0), lastIndex: log.lastIndex }
    // Without the name of its data directory, a voter would count with any directory, and no leader could be elected
    // without it.
    if (leader.incarnation !== null && progress.incarnation === null) return { _tag: 'UnknownIncarnation', id }
  }
  return null
}

/**
 * The voters that do not answer, if the others are no majority of `next`. That configuration would never be committed,
 * nor anything after it, until one of them comes back. A new leader does not yet know who is down, so a voter must have
 * answered it once.
 */
const missingIn = (leader: LeaderDraft, next: Configuration): ReadonlyArray<NodeId> => {
  const isThere = (voter: NodeId): boolean => answers(leader, voter) && (voter === leader.id || acknowledges(leader.role.follower(voter)!))
  const sets = voterSets(next)
  return isQuorum(sets, isThere) ? [] : [...new Set(sets.flat())].filter((voter) => !isThere(voter))
}

const acknowledges = ({ answered, hasLost }: Progress): boolean => answered.seq > 0 && !hasLost

/**
 * True if one more round can complete a follower's log: the missing entries fit into one message, and the leader knows
 * where the two logs agree (thesis §4.2.1). A short log fits into one message even if the follower has stored none of
 * it, so the latest configuration must be on its disk.
 */
export const isCaughtUp = ({ flow, matchIndex }: Progress, log: Log, settings: Settings): boolean =>
  flow === 'Replicate' &&
  matchIndex >= log.configurationIndex &&
  log.lastIndex - matchIndex <= settings.maxEntriesPerMessage &&
  log.bytesFrom(after(matchIndex)) <= settings.maxInflightBytes

/**
 * A follower takes no entry into a log that is more than full. A joint configuration needs a second entry for the new
 * one.
 */
export const fitsInLog = ({ log, settings }: LeaderDraft, configuration: Configuration): boolean => {
  const { length } = configurationBytes(configuration)
  return log.bytes + (configuration._tag === 'Joint' ? 2 : 1) * length <= settings.maxLogBytes
}

export const appendConfiguration = (leader: LeaderDraft, configuration: Configuration): void => {
  leader.log = leader.log.append([configurationEntry(leader.currentTerm, configuration)])
}

/**
 * True if a server may stand. Thesis §4.2.2: "A server that is not part of its own latest configuration should still
 * start new elections, as it might still be needed until the Cnew entry is committed." If its log is the longest one,
 * the others cannot win without it. It does not count its own vote.
 */
export const isElectable = (server: ServerDraft): boolean => isVoter(server.log.configuration, server) || isLosingVote(server)

/**
 * True if the latest configuration takes this server's vote, and is not known to be committed. The one before it is
 * committed, also if a restart has left commitIndex below it: leaders make one change at a time.
 */
const isLosingVote = (server: ServerDraft): boolean => {
  const { log, commitIndex } = server
  if (log.configurationIndex <= commitIndex || isVoter(log.configuration, server)) return false
  return isVoter(log.configurationAt(before(log.configurationIndex)), server)
}

/**
 * Not in the thesis. A server that is losing its vote may win, append entries that reach no voter, and so be left with
 * the best log. A voter with an uncommitted promotion of it would need its vote and never get it. So it stays
 * electable: it does not adopt a `leaderCommit` between its demotion and those entries. The next entry of a leader
 * replaces them or commits them. A commitIndex that lags is safe, and no snapshot passes it.
 */
export const isStillNeeded = (server: ServerDraft, leaderCommit: LogIndex): boolean => {
  const { log } = server
  return isLosingVote(server) && log.configurationIndex <= leaderCommit && leaderCommit < log.firstIndexOf(log.lastTerm)
}

/**
 * The other members of the latest configuration. It includes another data directory under this server's name, which the
 * next leader calls.
 */
export const others = ({ id, log }: ServerDraft): ReadonlyArray<Member> => membersOf(log.configuration).filter((member) => member.id !== id)

/**
 * The latest configuration is committed. "Once C-old,new has been committed … it is now safe for the leader to create a
 * log entry describing C-new" (§6): the leader of a later term does the same. A leader that C-new does not name "steps
 * down (returns to follower state) once it has committed the C-new log entry". Until then it leads without counting
 * itself.
 */
export const configurationCommitted = (leader: LeaderDraft): Decisions => {
  const { configuration } = leader.log
  if (configuration._tag === 'Joint') {
    appendConfiguration(leader, configuration.new)
    const stay = members(configuration.new)
    leader.role = leader.role.forgetting(leader.role.followers.map(({ id }) => id).filter((id) => !stay.includes(id)))
    return [scheduleFlush]
  }
  return isVoter(configuration, leader) ? [] : [...nameSuccessor(leader), ...becomeFollower(leader, null)]
}

/**
 * An answer came from `incarnation`. A learner that was added only by its name reports its data directory in this way.
 * If another one has answered before, the leader's knowledge about that one does not apply to this one.
 */
export const learnIncarnation = (leader: LeaderDraft, from: NodeId, incarnation: Incarnation | null, at: number): void => {
  const { role, log } = leader
  const progress = role.follower(from)
  if (incarnation === null || progress === undefined || progress.incarnation === incarnation) return
  if (incarnationOf(log.configuration, from) !== null) return
  if (progress.incarnation === null) leader.role = role.withProgress(progress.with({ incarnation }))
  else {
    const updated = others(leader).map((member) => (member.id === from ? { ...member, incarnation } : member))
    leader.role = role.forgetting([from]).following(updated, after(log.lastIndex), at)
  }
}
