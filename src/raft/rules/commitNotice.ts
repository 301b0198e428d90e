import type { Decision, Decisions } from '../decision.js'
import { messageSeq } from '../ids.js'
import type { AppendEntries } from '../messages.js'
import type { LeaderDraft, ServerDraft } from '../state/server.js'

/*
 * Not in the paper: with `oneWayCommits`, the leader sends its new commitIndex at once, in an empty AppendEntries that
 * needs no answer. Such a commit notice is never in flight, so it confirms neither a read nor a lease. If it is lost
 * or refused, the next request brings the commitIndex.
 */

/** No request has this number. So a follower without the setting may answer, and its answer frees no slot. */
const unnumbered = messageSeq(0)

export const needsNoAnswer = ({ settings }: ServerDraft, { seq, entries }: AppendEntries): boolean =>
  settings.oneWayCommits === true && seq === unnumbered && entries.length === 0

/** Notifies each follower that was sent the whole log. The others get the commitIndex with their next entries. */
export const sendCommitNotices = (leader: LeaderDraft): Decisions => {
  const { id, currentTerm, log, commitIndex } = leader
  const notices: Decision[] = []
  for (const progress of leader.role.followers) {
    if (progress.flow !== 'Replicate' || progress.nextIndex <= log.lastIndex) continue
    leader.role = leader.role.withProgress(progress.with({ sentCommit: commitIndex }))
    const message: AppendEntries = {
      _tag: 'AppendEntries',
      from: id,
      to: progress.id,
      seq: unnumbered,
      term: currentTerm,
      leaderId: id,
      prevLogIndex: log.lastIndex,
      prevLogTerm: log.lastTerm,
      entries: [],
      leaderCommit: commitIndex,
    }
    notices.push({ _tag: 'Send', after: null, message })
  }
  return notices
}
