import type { Decision, Decisions } from '../decision.js'
import type { RequestId } from '../event.js'
import { type Incarnation, type LogIndex, messageSeq, type MessageSeq, type NodeId } from '../ids.js'
import type { ReadIndex } from '../messages.js'
import { isQuorum, quorumValue } from '../quorum.js'
import type { Settings } from '../settings.js'
import { isNamed, voterSets } from '../state/configuration.js'
import { noopEntry } from '../state/entry.js'
import type { Inflight, Progress } from '../state/progress.js'
import { maxReadRounds, type Read } from '../state/reads.js'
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
  // At the bound, a follower's question replaces its newest one. The answer then settles both.
  const replaced = leader.role.reads.filter((other) => other.from === from)[maxReadRounds(leader.settings) - 1]
  const others = leader.role.reads.filter((other) => other !== replaced)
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
 * True if this follower must get a request because of reads. With `fastReads`, rounds overlap for a follower whose log
 * matches, so the newest read gets its round at once. Otherwise later reads wait until the oldest is confirmed. The
 * unanswered heartbeats are bounded, so a slow follower causes no more messages.
 */
export const awaitsAnswer = (leader: LeaderDraft, { id, flow, inflight, answered }: Progress): boolean => {
  const { role, log, settings } = leader
  const overlaps = settings.fastReads === true && flow === 'Replicate'
  const read = role.reads.at(overlaps ? -1 : 0)
  if (read === undefined || !voterSets(log.configuration).some((voters) => voters.includes(id))) return false
  const last = inflight.at(-1) ?? answered
  const isAsked = last.seq > read.after || answered.seq > read.after
  if (isAsked || inflight.length >= settings.maxInflightMessages) return false
  return inflight.filter(isHeartbeat).length < (overlaps ? maxHeartbeats(settings) : 1)
}

/** There is room for periodic heartbeats beside the rounds, but half of the window stays free for entries. */
const maxHeartbeats = (settings: Settings): number => Math.min(2 * maxReadRounds(settings), settings.maxInflightMessages / 2)

const isHeartbeat = ({ prevLogIndex, lastIndex }: Inflight): boolean => prevLogIndex === lastIndex

/** Readers of a follower wait. A repeated or late question needs no round while the same or a newer one has its own. */
export const receiveReadIndex = (server: ServerDraft, { from, seq, term }: ReadIndex, incarnation: Incarnation | null): Decisions => {
  const serves = leads(server) && term === server.currentTerm && server.role.follower(from) !== undefined
  if (!serves) return [reply(server, from, seq, null)]
  if (server.settings.fastReads === true && isConfirmedByQuestion(server, from, incarnation))
    return [reply(server, from, seq, server.commitIndex)]
  const isKnown = server.role.reads.some((read) => read.from === from && read.request >= seq)
  return isKnown ? [] : takeRead(server, from, seq)
}

/**
 * Not in the thesis: the question proves that the follower was in this term after its reads began, and the leader still
 * is. If the two are a majority, no later leader had been elected when the reads began, so they need no round.
 * docs/inside/divergences.md has the proof.
 */
const isConfirmedByQuestion = (
  { id, log, commitIndex, currentTerm }: LeaderDraft,
  from: NodeId,
  incarnation: Incarnation | null,
): boolean =>
  log.termAt(commitIndex) === currentTerm &&
  isNamed(log.configuration, from, incarnation) &&
  isQuorum(voterSets(log.configuration), (voter) => voter === id || voter === from)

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
