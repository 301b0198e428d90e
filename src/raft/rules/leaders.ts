import { asksForOutcomes } from '../annotated.js'
import { type Configuration, withIncarnations } from '../state/configuration.js'
import type { Decision, Decisions, Sent } from '../decision.js'
import { commandEntry, configurationEntry, type Entry, noopEntry } from '../state/entry.js'
import type { Transferring } from '../error.js'
import type { RequestId } from '../event.js'
import { after, logIndex } from '../ids.js'
import type { LeaderLimit, ProposeReply } from '../messages.js'
import type { Progress } from '../state/progress.js'
import { Leader, type Vote } from '../state/role.js'
import type { LeaderDraft, ServerDraft } from '../state/server.js'
import { hasLostQuorum } from './checkQuorum.js'
import { becomeFollower } from './followers.js'
import { awaitsAnswer, confirmReads } from './leaderReads.js'
import { others } from './membership.js'
import { firstToCompare } from './otherHistory.js'
import { heartbeat, replicate, withoutEntries } from './replication.js'
import { armHeartbeat, scheduleFlush, transferInProgress } from './shared.js'
import { mustGiveWay } from './stalledDisk.js'
import { endInTime, mostUpToDate, resendTimeoutNow } from './transfer.js'
import { areNewest, raiseVersions } from './versions.js'

/**
 * Rules for Servers, "Leaders": the beginning of a term, commands, and the time to send. replication.ts makes the
 * messages for each follower.
 */

/**
 * "Upon election: send initial empty AppendEntries RPCs (heartbeat) to each server; repeat during idle periods (§5.2)."
 * `firstVotes` holds every voter's vote after the first election of a cluster, and is null after any other.
 */
export const becomeLeader = (server: ServerDraft, firstVotes: ReadonlyArray<Vote> | null, at: number): Decisions => {
  // A server in doubt sends the end of its log again, so that the followers compare it (otherHistory.ts).
  const nextIndex = server.isInDoubt === true ? firstToCompare(server) : after(server.log.lastIndex)
  const leader: LeaderDraft = Object.assign(server, { role: new Leader() })
  leader.log = leader.log.append(openingEntries(leader, firstVotes))
  leader.role = leader.role.following(others(leader), nextIndex, at)
  return [armHeartbeat(leader), ...toEach(leader, replicate, at)]
}

/**
 * §8, "each leader … commit[s] a blank no-op entry into the log at the start of its term": the no-op also commits the
 * entries of older terms, which must not be committed by counting (§5.4.2). The first leader of a cluster begins with
 * the configuration that names every data directory.
 */
const openingEntries = ({ currentTerm, log, settings }: LeaderDraft, firstVotes: ReadonlyArray<Vote> | null): ReadonlyArray<Entry> => {
  if (firstVotes !== null) return [configurationEntry(currentTerm, firstConfiguration(log.configuration, firstVotes))]
  return settings.leaderNoop ? [noopEntry(currentTerm)] : []
}

/** Founders may run two releases, so a cluster begins at the newest version that all of them know. */
const firstConfiguration = (given: Configuration, votes: ReadonlyArray<Vote>): Configuration => {
  const named = withIncarnations(given, votes)
  return named._tag === 'Joint' ? named : { ...named, version: Math.min(named.version, ...votes.flatMap(({ version }) => version ?? [])) }
}

/**
 * "If command received from client: append entry to local log, respond after entry applied to state machine (§5.3)."
 */
export const propose = (leader: LeaderDraft, request: RequestId, commands: ReadonlyArray<Uint8Array>): Decisions => {
  const { firstIndex, count, refusal } = appendCommands(leader, commands)
  const decisions: Decision[] = []
  if (count > 0) decisions.push({ _tag: 'Appended', request, term: leader.currentTerm, firstIndex, count }, scheduleFlush)
  if (refusal !== null) decisions.push({ _tag: 'Refused', request, appended: count, refusal })
  return decisions
}

/** The leader appended the first `count` commands, from `firstIndex` on, and refused the others. */
type Taken = Pick<ProposeReply, 'firstIndex' | 'count' | 'refusal'>

/** Appends the commands that fit. */
export const appendCommands = (leader: LeaderDraft, commands: ReadonlyArray<Uint8Array>): Taken => {
  const transferring = transferInProgress(leader) ?? transferForOutcomes(leader, commands)
  if (transferring !== null) return { firstIndex: logIndex(0), count: 0, refusal: transferring }
  const { count, limit } = admissible(leader, commands)
  const firstIndex = count === 0 ? logIndex(0) : after(leader.log.lastIndex)
  const taken = count === commands.length ? commands : commands.slice(0, count)
  if (count > 0) leader.log = leader.log.append(taken.map((command) => commandEntry(leader.currentTerm, command)))
  return { firstIndex, count, refusal: limit === null ? null : { _tag: 'Overloaded', limit } }
}

/** Not in the paper: only a scan's leader gives commands their outcomes. Any other one refuses them, and hands over. */
const transferForOutcomes = (leader: LeaderDraft, commands: ReadonlyArray<Uint8Array>): Transferring | null =>
  asksForOutcomes(commands) ? { _tag: 'Transferring', to: mostUpToDate(leader) ?? leader.id } : null

/** The number of commands that fit, and the limit that the next one would exceed. */
export const admissible = (
  leader: LeaderDraft,
  commands: ReadonlyArray<Uint8Array>,
): { readonly count: number; readonly limit: LeaderLimit | null } => {
  const { settings, log, commitIndex, lastApplied, writeProgress } = leader
  if (writeProgress.pending.length >= settings.maxPendingWrites) return { count: 0, limit: 'maxPendingWrites' }
  if (commitIndex - lastApplied >= settings.maxUnapplied) return { count: 0, limit: 'maxUnapplied' }
  let uncommitted = log.lastIndex - commitIndex
  let uncommittedBytes = log.bytesFrom(after(commitIndex))
  let logBytes = log.bytes
  for (let count = 0; count < commands.length; count++) {
    const size = commands[count]!.length
    if (++uncommitted > settings.maxUncommittedEntries) return { count, limit: 'maxUncommittedEntries' }
    if ((uncommittedBytes += size) > settings.maxUncommittedBytes) return { count, limit: 'maxUncommittedBytes' }
    if ((logBytes += size) > settings.maxLogBytes) return { count, limit: 'maxLogBytes' }
  }
  return { count: commands.length, limit: null }
}

/**
 * The heartbeat of this generation is due. If no quorum answers the leader, or if its disk hangs, it steps down and
 * sends none.
 */
export const heartbeatDue = (leader: LeaderDraft, generation: number, at: number): Decisions => {
  if (generation !== leader.counters.heartbeat) return []
  if (hasLostQuorum(leader, at) || mustGiveWay(leader, at)) return becomeFollower(leader, null)
  const due = withHeartbeat(leader, at)
  return [armHeartbeat(leader), ...toEach(leader, heartbeat, at), ...due, ...resendTimeoutNow(leader)]
}

/** The work that comes with each heartbeat, also with one that a flush replaces. */
const withHeartbeat = (leader: LeaderDraft, at: number): Decisions =>
  areNewest(leader) ? endInTime(leader, at) : [...endInTime(leader, at), ...raiseVersions(leader)]

/**
 * A turn has ended. Everything that proposals, reads and answers have left to send goes out together. Heartbeats are
 * for "idle periods" (§5.2). So if a flush sends to every follower, and no follower had a request in flight, it
 * replaces the next heartbeat. A follower that is silent or busy, or gets a snapshot, still gets its heartbeat in time.
 */
export const flush = (leader: LeaderDraft, at: number): Decisions => {
  const before = leader.role
  const replicated = toEach(leader, replicate, at)
  const sends = before.reads.length === 0 ? replicated : [...replicated, ...confirmReads(leader), ...toEach(leader, askForReads, at)]
  return sends.length > 0 && isHeartbeat(before, leader.role) ? [armHeartbeat(leader), ...sends, ...withHeartbeat(leader, at)] : sends
}

/** The voters whose answer a read needs, and which got no other message to answer. */
const askForReads = (leader: LeaderDraft, progress: Progress, at: number): Sent =>
  awaitsAnswer(leader, progress) ? withoutEntries(leader, progress, at) : { progress, decisions: [] }

const isHeartbeat = (before: Leader, now: Leader): boolean =>
  before.followers.every(({ inflight }, i) => inflight.length === 0 && now.followers[i]!.inflight.length > 0)

/** Sends to each follower, and notes what was sent. */
const toEach = (leader: LeaderDraft, send: (leader: LeaderDraft, progress: Progress, at: number) => Sent, at: number): Decisions => {
  const { followers } = leader.role
  const decisions: Decision[] = []
  const now = followers.map((progress) => {
    const sent = send(leader, progress, at)
    for (const decision of sent.decisions) decisions.push(decision)
    return sent.progress
  })
  if (now.some((progress, i) => progress !== followers[i])) leader.role = leader.role.withFollowers(now)
  return decisions
}
