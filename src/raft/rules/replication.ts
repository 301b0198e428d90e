import type { Decision, Decisions, Sent } from '../decision.js'
import { after, before, logIndex, type LogIndex, maxIndex, type MessageSeq, minIndex, nextTerm, type NodeId } from '../ids.js'
import { voterSets } from '../state/configuration.js'
import type { Log, ReadLimit } from '../state/log.js'
import type { AppendEntries, AppendEntriesReply, Conflict } from '../messages.js'
import type { Settings } from '../settings.js'
import type { Inflight, Progress } from '../state/progress.js'
import { type LeaderDraft, leads } from '../state/server.js'
import { answers, heard } from './checkQuorum.js'
import { advanceCommit } from './commitment.js'
import { giveUpTerm, wasReverted } from './otherHistory.js'
import { answeredOtherwise, chunkLost, needsSnapshot, startSending } from './sendSnapshot.js'
import { nextMessage, scheduleFlush } from './shared.js'

/**
 * How a leader makes one follower's log equal to its own (§5.3): "If last log index ≥ nextIndex for a follower: send
 * AppendEntries RPC with log entries starting at nextIndex." A probe finds where the two logs agree. From then on
 * requests are pipelined within a window (thesis §10.2.1).
 */

/**
 * Sends the entries that the follower was not sent, up to the window. Without such entries, it sends a new commitIndex.
 */
export const replicate = (leader: LeaderDraft, progress: Progress, at: number): Sent => {
  if (needsSnapshot(leader, progress) && progress.flow !== 'Snapshot') return startSending(leader, progress)
  const sends: Decision[] = []
  const last = waitsForVoters(leader, progress) ? leader.commitIndex : leader.log.lastIndex
  let now = progress
  for (let limit = nextLimit(leader, now, last); limit !== null; limit = nextLimit(leader, now, last)) {
    const request = appendEntries(leader, now.id, now.nextIndex, limit)
    now = now.with({
      nextIndex: now.flow === 'Replicate' ? after(lastIndexOf(request)) : now.nextIndex,
      sentCommit: commitSent(now, request),
      inflight: [...now.inflight, inflightOf(request, leader.log, at)],
    })
    sends.push(send(request))
  }
  return { progress: now, decisions: sends }
}

/**
 * Not in the paper: a learner gets only committed entries until one of this term is committed. Otherwise it could be
 * left with a better log than all voters, also by entries of an older term. A voter with an uncommitted promotion of
 * that learner would need its vote and never get it, and the learner, which knows of no promotion, would never stand.
 */
const waitsForVoters = ({ log, commitIndex, currentTerm }: LeaderDraft, { id }: Progress): boolean =>
  log.termAt(commitIndex) !== currentTerm && !voterSets(log.configuration).flat().includes(id)

/** The size limit of the follower's next request, which ends at `last` or before; null if there is nothing to send. */
const nextLimit = ({ settings, commitIndex }: LeaderDraft, progress: Progress, last: LogIndex): ReadLimit | null => {
  const { flow, inflight, nextIndex, sentCommit } = progress
  const maySend = isWindowOpen(progress, settings)
  if (maySend && nextIndex <= last)
    return { maxEntries: Math.min(settings.maxEntriesPerMessage, last - nextIndex + 1), maxBytes: settings.maxBytesPerMessage }
  const silentProbe = flow === 'Probe' && inflight.length === 0
  return silentProbe || (maySend && sentCommit < minIndex(commitIndex, before(nextIndex))) ? nothing : null
}

const nothing: ReadLimit = { maxEntries: 0, maxBytes: 0 }

/** Repeated during idle periods. A heartbeat also finds out that a request or its answer was lost. */
export const heartbeat = (leader: LeaderDraft, progress: Progress, at: number): Sent => {
  const now = !answers(leader, progress.id) && progress.flow === 'Replicate' ? progress.probing(firstDoubtful(leader, progress)) : progress
  // Entries that wait for the flush get the last slot first. Otherwise a heartbeat could take it after each answer.
  const isLastSlot = now.flow === 'Replicate' && now.inflight.length === leader.settings.maxInflightMessages - 1
  const first = isLastSlot ? replicate(leader, now, at) : { progress: now, decisions: [] }
  const beat = withoutEntries(leader, first.progress.with({ silentHeartbeats: now.silentHeartbeats + 1 }), at)
  return { progress: beat.progress, decisions: [...first.decisions, ...beat.decisions] }
}

/** A request whose only purpose is its answer. */
export const withoutEntries = (leader: LeaderDraft, now: Progress, at: number): Sent => {
  const { settings, log } = leader
  // The leader cannot ask about an entry that its log no longer holds.
  const nextIndex = maxIndex(now.nextIndex, after(log.base.index))
  const repeated = heartbeatToRepeat(now, before(nextIndex), settings)
  const request = appendEntries(leader, now.id, nextIndex, nothing, repeated?.seq)
  const inflight = repeated === undefined ? [...withFreeSlot(now.inflight, settings), inflightOf(request, log, at)] : now.inflight
  return { progress: now.with({ nextIndex, sentCommit: commitSent(now, request), inflight }), decisions: [send(request)] }
}

/**
 * If a full window ends with the same heartbeat, and that has no answer yet, it is sent again under its number. The
 * answer to any copy then counts. Otherwise the heartbeats of a long round trip would replace each other unanswered.
 */
const heartbeatToRepeat = ({ inflight, answered }: Progress, prevLogIndex: LogIndex, settings: Settings): Inflight | undefined => {
  const newest = inflight.length < settings.maxInflightMessages ? undefined : inflight.at(-1)
  const isSame = newest?.prevLogIndex === prevLogIndex && newest.lastIndex === prevLogIndex
  return isSame && newest.seq > answered.seq ? newest : undefined
}

/**
 * A late reply still counts, so the requests stay in flight. One more may be sent. If the window is full, it replaces
 * the oldest.
 */
const withFreeSlot = (inflight: ReadonlyArray<Inflight>, { maxInflightMessages }: Settings): ReadonlyArray<Inflight> =>
  inflight.length < maxInflightMessages ? inflight : inflight.slice(1)

const isWindowOpen = ({ flow, inflight }: Progress, settings: Settings): boolean => {
  if (flow === 'Snapshot') return false
  if (flow === 'Probe') return inflight.length === 0
  let bytes = 0
  for (const request of inflight) bytes += request.bytes
  return inflight.length < settings.maxInflightMessages && bytes < settings.maxInflightBytes
}

/** One AppendEntries: the entries from `nextIndex` on. */
const appendEntries = (
  leader: LeaderDraft,
  to: NodeId,
  nextIndex: LogIndex,
  limit: ReadLimit,
  seq = nextMessage(leader),
): AppendEntries => {
  const { id, currentTerm, log, commitIndex } = leader
  const prevLogIndex = before(nextIndex)
  const entries = limit === nothing ? [] : log.from(nextIndex, limit)
  return {
    _tag: 'AppendEntries',
    from: id,
    to,
    seq,
    term: currentTerm,
    leaderId: id,
    prevLogIndex,
    prevLogTerm: log.termAt(prevLogIndex)!,
    entries,
    leaderCommit: commitIndex,
  }
}

/** A request leaves at once, in parallel with the leader's own write (thesis §10.2.1). */
const send = (message: AppendEntries): Decision => ({ _tag: 'Send', after: null, message })

const lastIndexOf = ({ prevLogIndex, entries }: AppendEntries): LogIndex => logIndex(prevLogIndex + entries.length)

const inflightOf = (request: AppendEntries, log: Log, at: number): Inflight => {
  const { seq, prevLogIndex } = request
  const lastIndex = lastIndexOf(request)
  return { seq, sentAt: at, prevLogIndex, lastIndex, bytes: log.bytesFrom(after(prevLogIndex)) - log.bytesFrom(after(lastIndex)) }
}

/** The greatest commitIndex that the follower was sent, including `request`. */
const commitSent = ({ sentCommit }: Progress, request: AppendEntries): LogIndex =>
  maxIndex(sentCommit, minIndex(request.leaderCommit, lastIndexOf(request)))

/**
 * The first entry that the follower may lack. If the leader's log no longer holds it, the follower's refusal will say
 * so.
 */
const firstDoubtful = ({ log }: LeaderDraft, { matchIndex }: Progress): LogIndex => after(maxIndex(matchIndex, log.base.index))

export const receiveAppendEntriesReply = (leader: LeaderDraft, reply: AppendEntriesReply, at: number): Decisions => {
  const { log, role } = leader
  const known = role.follower(reply.from)
  const current = reply.term === leader.currentTerm
  if (known === undefined || !current) return []
  if (wasReverted(leader, reply)) return giveUpTerm(leader, reply.from)
  const progress = heard(known, at)
  const credible = reply.matchIndex <= log.lastIndex && reply.re <= leader.counters.messages
  const next = credible ? answeredBy(progress, reply, leader) : progress
  if (next !== known) leader.role = role.withProgress(next)
  if (!credible) return []
  if (next.hasLost) return progress.hasLost ? [] : [{ _tag: 'Ignored', from: reply.from, why: 'LostAcknowledged' }]
  // A commit needs a new match, and one beyond the present commitIndex.
  const commits = next.matchIndex > progress.matchIndex && next.matchIndex > leader.commitIndex ? advanceCommit(leader) : []
  // A leader that is no longer a member has stepped down (§6).
  if (!leads(leader)) return commits
  if (next.flow === 'Snapshot') return [...commits, ...answeredOtherwise(leader, reply.from, reply.re)]
  // A heartbeat found that the follower's log has caught up by itself. Or it showed that an answer to the
  // last chunk would have brought.
  if (progress.flow === 'Snapshot') leader.role = leader.role.withoutSending(reply.from)
  const { sentCommit } = leader.role.follower(reply.from) ?? next // A commit notice may have left.
  const hasMore =
    isWindowOpen(next, leader.settings) &&
    (next.nextIndex <= log.lastIndex || next.flow === 'Probe' || sentCommit < minIndex(leader.commitIndex, before(next.nextIndex)))
  return hasMore && !commits.includes(scheduleFlush) ? [...commits, scheduleFlush] : commits
}

const answeredBy = (progress: Progress, reply: AppendEntriesReply, { counters, log }: LeaderDraft): Progress =>
  reply.success ? succeeded(progress, reply, counters.messages) : refused(progress, reply, log)

/** `last` is the last request that has left. */
const succeeded = (progress: Progress, { re, matchIndex }: AppendEntriesReply, last: MessageSeq): Progress => {
  const request = progress.inflight.find(({ seq }) => seq === re)
  if (request === undefined) return progress.acknowledgedLate(matchIndex, last)
  const hasEntries = request.lastIndex > request.prevLogIndex
  if (hasEntries && matchIndex < request.lastIndex) return progress.full(request, matchIndex, last)
  const next = progress.acknowledged(request, matchIndex, last)
  // A follower may stay full for minutes. One request finds that out, and a whole window would be sent in vain.
  return !hasEntries && wasFull(progress) ? next.probing(next.nextIndex) : next
}

/** `full` keeps the request that it has answered in flight, so that nothing is sent before the next heartbeat. */
const wasFull = ({ flow, hasLost, inflight, answered }: Progress): boolean =>
  flow === 'Probe' && !hasLost && inflight[0]?.seq === answered.seq

/** The leader goes back one term at a time. A refusal without a conflict answers a request of an older term. */
const refused = (progress: Progress, { re, conflict }: AppendEntriesReply, log: Log): Progress => {
  const request = progress.inflight.find(({ seq }) => seq === re)
  if (request === undefined || conflict === null) return progress
  if (progress.flow !== 'Snapshot' && lacksMatched(progress, request)) return progress.lost(request)
  return progress.conflicted(request, minIndex(afterConflict(log, request.prevLogIndex, conflict), request.prevLogIndex))
}

/**
 * True if a refusal of `request` means that the follower lost entries that it had acknowledged: its disk is an older
 * copy. Its matchIndex stays, because the entries that were committed with it are committed. It gets only heartbeats,
 * because it would refuse everything else. A refusal that was sent before the acknowledgement proves nothing.
 */
const lacksMatched = ({ matchIndex, matchedAt }: Progress, { seq, prevLogIndex }: Inflight): boolean =>
  seq > matchedAt && prevLogIndex <= matchIndex

/**
 * Where to go on after a conflict at `prevLogIndex`. If this log has earlier entries of the follower's conflicting
 * term, the logs may agree up to the last of them. Otherwise no entry of that term agrees, and the follower must
 * replace the first of them.
 */
const afterConflict = (log: Log, prevLogIndex: LogIndex, { term, index }: Conflict): LogIndex => {
  if (term === null) return index
  const ours = before(log.firstIndexOf(nextTerm(term)))
  return ours < prevLogIndex && ours >= index && log.termAt(ours) === term ? after(ours) : index
}

/**
 * The requests in flight to `peer` may be lost. Its next heartbeat probes. Send nothing before that, because the
 * connection is broken.
 */
export const unreachable = (leader: LeaderDraft, peer: NodeId): Decisions => {
  const progress = leader.role.follower(peer)
  if (progress?.flow === 'Snapshot') chunkLost(leader, peer)
  else if (progress?.flow === 'Replicate')
    leader.role = leader.role.withProgress(progress.probing(firstDoubtful(leader, progress), progress.inflight.slice(-1)))
  return []
}
