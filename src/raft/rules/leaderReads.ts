import type { Decision, Decisions } from '../decision.js'
import type { RequestId } from '../event.js'
import { type LogIndex, messageSeq, type MessageSeq, type NodeId } from '../ids.js'
import type { ReadIndex } from '../messages.js'
import { quorumValue } from '../quorum.js'
import { voterSets } from '../state/configuration.js'
import { noopEntry } from '../state/entry.js'
import type { Inflight, Progress } from '../state/progress.js'
import type { Read } from '../state/reads.js'
import { type LeaderDraft, leaderOf, leads, type ServerDraft } from '../state/server.js'
import { refuseRead, scheduleFlush } from './shared.js'

/** Before a leader confirms a read, it makes sure that no other leader has replaced it (thesis §6.4). */

/**
 * "The leader saves its current commit index in a local variable readIndex." It also saves the number of its last
 * message: an answer to an earlier message proves nothing about the time since.
 */
export const takeRead = (leader: LeaderDraft, from: NodeId, request: RequestId): Decisions => {
  const index = readIndex(leader)
  const read: Read = { from, request, index, after: leader.counters.messages }
  // Without another voter, the leader itself is the majority.
  if (read.after < answeredByQuorum(leader))
    return [answerRead(leader, read, index), ...(index > leader.commitIndex ? [scheduleFlush] : [])]
  const others = leader.role.reads.filter((other) => other.from !== from)
  leader.role = leader.role.withReads([...others, read])
  return [scheduleFlush]
}

/**
 * "If the leader has not yet marked an entry from its current term committed, it waits until it has done so." Here the
 * state machine waits instead. Until then, the readIndex is the first entry of the term, and everything that earlier
 * leaders committed comes before that. If the term has no entry, the leader appends a no-op.
 */
const readIndex = (leader: LeaderDraft): LogIndex => {
  const { log, commitIndex, currentTerm } = leader
  if (log.termAt(commitIndex) === currentTerm) return commitIndex
  if (log.lastTerm < currentTerm) leader.log = log.append([noopEntry(currentTerm)])
  return leader.log.firstIndexOf(currentTerm)
}

/**
 * "The leader needs to make sure it hasn't been superseded by a newer leader of which it is unaware. It issues a new
 * round of heartbeats and waits for their acknowledgments from a majority of the cluster." Every AppendEntries serves
 * as such a heartbeat, and the refusal of a conflict acknowledges the leader too.
 */
export const confirmReads = (leader: LeaderDraft): Decisions => {
  const answered = answeredByQuorum(leader)
  const { reads } = leader.role
  const confirmed = reads.filter(({ after }) => after < answered)
  if (confirmed.length > 0) leader.role = leader.role.withReads(reads.slice(confirmed.length))
  return confirmed.map((read) => answerRead(leader, read, read.index))
}

/** The greatest number N such that a majority has answered request N or a later one. */
export const answeredByQuorum = ({ id, role, log }: LeaderDraft): number =>
  quorumValue(voterSets(log.configuration), (voter) => (voter === id ? Number.MAX_SAFE_INTEGER : (role.follower(voter)?.answered.seq ?? 0)))

/**
 * A follower has answered. That may confirm reads. The leader may then ask the follower again, for reads that came
 * later.
 */
export const followerAnswered = (leader: LeaderDraft, from: NodeId, decided: Decisions): Decisions => {
  const all = [...decided, ...confirmReads(leader)]
  const progress = leader.role.follower(from)
  const isWaited = progress !== undefined && awaitsAnswer(leader, progress)
  return isWaited && !decided.includes(scheduleFlush) ? [...all, scheduleFlush] : all
}

/**
 * True if this follower must get a request because of reads. One round is in flight at a time, and later reads wait for
 * the next. A follower that has not answered its last heartbeat gets no other one, so a slow follower causes no more
 * messages.
 */
export const awaitsAnswer = (leader: LeaderDraft, { id, inflight, answered }: Progress): boolean => {
  const { role, log, settings } = leader
  const [oldest] = role.reads
  if (oldest === undefined || !voterSets(log.configuration).some((voters) => voters.includes(id))) return false
  const last = inflight.at(-1) ?? answered
  const isAsked = last.seq > oldest.after || answered.seq > oldest.after
  return !isAsked && inflight.length < settings.maxInflightMessages && !inflight.some(isHeartbeat)
}

const isHeartbeat = ({ prevLogIndex, lastIndex }: Inflight): boolean => prevLogIndex === lastIndex

/**
 * Readers of a follower wait. If the follower has asked before, it no longer waits for that answer. A repeated or late
 * question has no effect.
 */
export const receiveReadIndex = (server: ServerDraft, { from, seq, term }: ReadIndex): Decisions => {
  const serves = leads(server) && term === server.currentTerm && server.role.follower(from) !== undefined
  if (!serves) return [reply(server, from, seq, null)]
  const isKnown = server.role.reads.some((read) => read.from === from && read.request >= seq)
  return isKnown ? [] : takeRead(server, from, seq)
}

/** Gives the readers the index from which on they may be answered; null: this server confirms nothing. */
export const answerRead = (server: ServerDraft, { from, request }: Read, index: LogIndex | null): Decision => {
  if (from !== server.id) return reply(server, from, messageSeq(request), index)
  return index === null ? refuseRead(request, { _tag: 'NotLeader', leader: leaderOf(server) }) : { _tag: 'ReadConfirmed', request, index }
}

const reply = ({ id, currentTerm }: ServerDraft, to: NodeId, re: MessageSeq, index: LogIndex | null): Decision => ({
  _tag: 'Send',
  after: null,
  message: { _tag: 'ReadIndexReply', from: id, to, re, term: currentTerm, index },
})
