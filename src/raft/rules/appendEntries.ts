import type { Decision, Decisions } from '../decision.js'
import { after, before, logIndex, type LogIndex, maxIndex, minIndex } from '../ids.js'
import type { AppendEntries, AppendEntriesReply, Conflict } from '../messages.js'
import { contradicts, contradictsEntries } from '../state/contradiction.js'
import type { Entry } from '../state/entry.js'
import { leads, type ServerDraft } from '../state/server.js'
import { applyCommitted } from './allServers.js'
import { needsNoAnswer } from './commitNotice.js'
import { becomeFollower } from './followers.js'
import { isStillNeeded } from './membership.js'
import { commitBeyond, firstToCompare, refuseLeader, skipsDoubtful } from './otherHistory.js'
import { hearLeader } from './shared.js'

/**
 * AppendEntries RPC — "invoked by leader to replicate log entries (§5.3); also used as heartbeat (§5.2)".
 *
 * Committed entries stay: a leader "has all committed entries" (§5.4). A leader with other entries leads another
 * history, and is refused (otherHistory.ts).
 */
export const receiveAppendEntries = (server: ServerDraft, rpc: AppendEntries, at: number): Decisions => {
  // 1. Reply false if term < currentTerm (§5.1).
  if (rpc.term < server.currentTerm) return [answer(server, rpc, { success: false })]
  // A term has one leader (§5.2), and this server is it. The sender belongs to another cluster.
  if (leads(server)) return []
  // "If AppendEntries RPC received from new leader: convert to follower."
  becomeFollower(server, rpc.leaderId)
  const armed = hearLeader(server, rpc.seq, at)
  const isOtherHistory = contradicts(server, rpc.prevLogIndex, rpc.prevLogTerm) || contradictsEntries(server, rpc.prevLogIndex, rpc.entries)
  if (isOtherHistory) return [armed, ...refuseLeader(server, rpc.leaderId)]

  // 2. Reply false if log doesn't contain an entry at prevLogIndex whose term matches prevLogTerm (§5.3).
  const { log } = server
  const compacted = rpc.prevLogIndex < log.base.index // A snapshot replaced only committed entries, and those match.
  const matches = compacted || log.termAt(rpc.prevLogIndex) === rpc.prevLogTerm
  if (!matches || skipsDoubtful(server, rpc))
    return [armed, answer(server, rpc, { success: false, conflict: conflictAt(server, rpc.prevLogIndex) })]
  if (server.isInDoubt === true) server.isInDoubt = undefined

  const entries = canTakeEntries(server) ? rpc.entries : alreadyHeld(server, rpc)
  const lastNew = logIndex(rpc.prevLogIndex + entries.length)
  // 3. If an existing entry conflicts with a new one (same index but different terms),
  //    delete the existing entry and all that follow it (§5.3).
  // 4. Append any new entries not already in the log.
  for (let i = 0; i < entries.length; i++) {
    const index = after(rpc.prevLogIndex, i + 1)
    if (index < log.base.index || log.termAt(index) === entries[i]!.term) continue
    server.log = log.truncateFrom(index).append(i === 0 ? entries : entries.slice(i))
    // The entries that were replaced are no longer durable. So this step must not apply them.
    if (index <= log.lastIndex) server.writeProgress = server.writeProgress.truncate(before(index))
    break
  }

  // 5. If leaderCommit > commitIndex, set commitIndex = min(leaderCommit, index of last new entry).
  const commitIndex = minIndex(rpc.leaderCommit, lastNew)
  if (commitIndex > server.commitIndex && !isStillNeeded(server, rpc.leaderCommit)) server.commitIndex = commitIndex

  if (needsNoAnswer(server, rpc)) return [armed, ...applyCommitted(server)]
  const conflict = commitBeyond(server, rpc)
  return [
    armed,
    entries.length > 0
      ? answer(server, rpc, { success: true, matchIndex: lastNew, conflict, durably: true })
      : // There is nothing to write. So the answer says at once what the disk holds, and a slow disk deposes no leader.
        answer(server, rpc, { success: true, matchIndex: minIndex(rpc.prevLogIndex, server.writeProgress.index), conflict }),
    ...applyCommitted(server),
  ]
}

/** Where the leader is to go on. In §5.3 that is the first index of the conflicting term, or the end of a short log. */
const conflictAt = (server: ServerDraft, prevLogIndex: LogIndex): Conflict => {
  const { log, settings } = server
  if (settings.drawsTerms === true) return { term: null, index: firstToCompare(server) }
  const term = log.termAt(prevLogIndex)
  if (term === null) return { term: null, index: after(log.lastIndex) }
  return { term, index: maxIndex(log.firstIndexOf(term), after(log.base.index)) }
}

/**
 * Bounds. If a follower's disk or state machine is behind, it takes no more entries, and its matchIndex says so. A log
 * that is exactly full takes one more message. The leader's log is not larger, and the next entry may be the no-op that
 * lets anything be committed again.
 */
const canTakeEntries = ({ commitIndex, lastApplied, writeProgress, log, settings }: ServerDraft): boolean =>
  commitIndex - lastApplied < settings.maxUnapplied &&
  writeProgress.pending.length < settings.maxPendingWrites &&
  log.bytes <= settings.maxLogBytes

/**
 * The first entries of a request, as far as the log has them. They need no room. After a mismatch they come again, and
 * a full log that did not confirm them would never learn that they are committed, nor be compacted.
 */
const alreadyHeld = ({ log }: ServerDraft, { prevLogIndex, entries }: AppendEntries): ReadonlyArray<Entry> => {
  const firstNew = entries.findIndex(({ term }, i) => log.termAt(after(prevLogIndex, i + 1)) !== term)
  return firstNew < 0 ? entries : entries.slice(0, firstNew)
}

const answer = (
  { id, currentTerm }: ServerDraft,
  { from, seq }: AppendEntries,
  {
    success,
    matchIndex = logIndex(0),
    conflict = null,
    durably = false,
  }: Pick<AppendEntriesReply, 'success'> & Partial<AppendEntriesReply> & { readonly durably?: boolean },
): Decision => ({
  _tag: 'Send',
  message: { _tag: 'AppendEntriesReply', from: id, to: from, re: seq, term: currentTerm, success, matchIndex, conflict },
  after: durably ? 'thisWrite' : null,
})
