import type { Decision, Decisions, Sent } from '../decision.js'
import type { RaftEvent } from '../event.js'
import { after, maxIndex, type MessageSeq, type NodeId } from '../ids.js'
import type { InstallSnapshotReply } from '../messages.js'
import type { Progress } from '../state/progress.js'
import type { LeaderDraft } from '../state/server.js'
import { Sending } from '../state/snapshots.js'
import { hearFollower } from './checkQuorum.js'
import { advanceCommit } from './commitment.js'
import { nextMessage, scheduleFlush } from './shared.js'

/**
 * "The leader must occasionally send snapshots to followers that lag behind. This happens when the leader has already
 * discarded the next log entry that it needs to send" (§7). One chunk is in flight at a time (Figure 13). The
 * follower's answer asks for the next one, so its disk sets the pace. A lost chunk is sent again only after the
 * follower has answered another message.
 */

/** True if the log no longer holds the follower's next entry. */
export const needsSnapshot = ({ log, snapshots }: LeaderDraft, { nextIndex }: Progress): boolean =>
  nextIndex <= log.base.index && snapshots.current !== null

export const startSending = (leader: LeaderDraft, progress: Progress): Sent => {
  const { log, snapshots } = leader
  const { current } = snapshots
  if (current === null) return { progress, decisions: [] }
  return {
    progress: progress.with({ flow: 'Snapshot', nextIndex: after(log.base.index), inflight: [] }),
    decisions: [readChunk(leader, new Sending(progress.id, current, log.base, 0, 'Reading'))],
  }
}

/** Reads the next chunk, which begins at `sending.offset`. */
const readChunk = (leader: LeaderDraft, sending: Sending): Decision => {
  const { to: peer, snapshot, offset } = sending
  leader.role = leader.role.withSending(sending.with({ chunk: 'Reading' }))
  return { _tag: 'ReadChunk', peer, ref: snapshot.ref, offset, maxBytes: leader.settings.maxSnapshotChunkBytes }
}

/** The chunk was read. It goes to its follower, unless the transmission has ended, or another chunk is next. */
export const chunkRead = (
  leader: LeaderDraft,
  { peer, ref, offset, data, size }: Extract<RaftEvent, { readonly _tag: 'ChunkRead' }>,
  at: number,
): Decisions => {
  const sending = leader.role.sending(peer)
  if (sending?.chunk !== 'Reading' || sending.snapshot.ref !== ref || sending.offset !== offset) return []
  const { base } = sending
  const snapshot = size === undefined ? sending.snapshot : { ref, size }
  const seq = nextMessage(leader)
  leader.role = leader.role.withSending(sending.with({ snapshot, chunk: { seq, sentAt: at, otherAnswers: 0 } }))
  return [
    {
      _tag: 'Send',
      after: null,
      message: {
        _tag: 'InstallSnapshot',
        from: leader.id,
        to: peer,
        seq,
        term: leader.currentTerm,
        leaderId: leader.id,
        lastIncludedIndex: base.index,
        lastIncludedTerm: base.term,
        configuration: base.configuration,
        ...(base.starts && { starts: base.starts }),
        offset,
        data,
        done: offset + data.length >= snapshot.size,
      },
    },
  ]
}

export const receiveInstallSnapshotReply = (leader: LeaderDraft, reply: InstallSnapshotReply, at: number): Decisions => {
  if (reply.term === leader.currentTerm) hearFollower(leader, reply.from, at)
  const sending = leader.role.sending(reply.from)
  if (sending === undefined || reply.term !== leader.currentTerm) return []
  if (reply.matchIndex === sending.base.index) return snapshotSent(leader, sending)
  // This is a late answer to a chunk that was given up. The next answer repeats which byte the follower wants.
  if (!sending.isSentAs(reply.re)) return []
  return reply.offset < sending.snapshot.size ? [readChunk(leader, sending.with({ offset: reply.offset }))] : []
}

/**
 * The follower has everything up to the snapshot's last entry. Replication goes on from there, or with a newer
 * snapshot.
 */
const snapshotSent = (leader: LeaderDraft, { to, base }: Sending): Decisions => {
  leader.role = leader.role.withoutSending(to)
  const progress = leader.role.follower(to)
  if (progress === undefined) return []
  const matchIndex = maxIndex(progress.matchIndex, base.index)
  const next = progress.with({ flow: 'Replicate', nextIndex: after(matchIndex), matchIndex, inflight: [], silentHeartbeats: 0 })
  leader.role = leader.role.withProgress(next)
  const commits = advanceCommit(leader)
  return commits.includes(scheduleFlush) ? commits : [...commits, scheduleFlush]
}

/**
 * After so many round trips of later requests, the leader treats a chunk as lost. With fewer, the follower may just
 * have a slow disk. On a slow link, requests queue behind a chunk and are answered together: that is one round trip.
 */
const maxOtherAnswers = 3

/** The follower has answered another message than the chunk, so it can be reached. */
export const answeredOtherwise = (leader: LeaderDraft, from: NodeId, re: MessageSeq): Decisions => {
  const sending = leader.role.sending(from)
  if (sending === undefined || sending.chunk === 'Reading') return []
  const { chunk } = sending
  if (chunk !== 'Lost' && re <= (chunk.countsAfter ?? chunk.seq)) return []
  if (chunk === 'Lost' || chunk.otherAnswers + 1 === maxOtherAnswers) return [readChunk(leader, newestIfUnbegun(leader, sending))]
  leader.role = leader.role.withSending(
    sending.with({ chunk: { ...chunk, otherAnswers: chunk.otherAnswers + 1, countsAfter: leader.counters.messages } }),
  )
  return []
}

/**
 * A follower that was away would get an outdated snapshot and then the newest, which doubles the time on a thin link.
 */
const newestIfUnbegun = ({ settings, log, snapshots: { current } }: LeaderDraft, sending: Sending): Sending => {
  const isUnbegun = sending.offset === 0 && sending.chunk === 'Lost'
  const isOutdated = current !== null && sending.base.index < log.base.index
  return settings.tolerateSlowness === true && isUnbegun && isOutdated ? new Sending(sending.to, current, log.base, 0, 'Reading') : sending
}

/** The connection is broken, and the chunk may be lost with it. */
export const chunkLost = (leader: LeaderDraft, peer: NodeId): void => {
  const sending = leader.role.sending(peer)
  if (sending !== undefined && sending.chunk !== 'Reading') leader.role = leader.role.withSending(sending.with({ chunk: 'Lost' }))
}
