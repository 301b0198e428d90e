import type { Decisions } from '../decision.js'
import { after, type LogIndex, maxIndex, type NodeId } from '../ids.js'
import type { AppendEntries, AppendEntriesReply, Conflict } from '../messages.js'
import { Follower } from '../state/role.js'
import type { LeaderDraft, Server, ServerDraft } from '../state/server.js'
import { becomeFollower } from './followers.js'

/*
 * Not in the paper, where no disk and no machine goes back (docs/inside/divergences.md). After a copy was put back, a
 * leader may lack what a follower has committed. That follower keeps it, and refuses the leader.
 *
 * A copy of a directory draws other terms than its original (candidates.ts), so terms show the difference. A machine
 * that is reverted with its memory goes on in its old term. Only the bytes of entries show that, and a commitIndex that
 * has gone back.
 */

/**
 * `leader` leads another history, so this server ignores all its messages in this term, also heartbeats. Then the
 * election timer runs out, and a server with the committed entries can replace it.
 */
export const refuseLeader = (server: ServerDraft, leader: NodeId): Decisions => {
  server.role = new Follower(null)
  server.refused = { leader, term: server.currentTerm }
  if (server.settings.drawsTerms === true) server.isInDoubt = true
  return [{ _tag: 'Ignored', from: leader, why: 'ReplacesCommitted' }]
}

/** The leader that this server has refused; null once it has committed an entry of a later leader, or of its own. */
export const refusedLeader = ({ refused, log, commitIndex }: Server): NodeId | null =>
  refused !== undefined && log.termAt(commitIndex)! <= refused.term ? refused.leader : null

/** A follower asks for its last committed entry and all later ones, so that it can compare their bytes. */
export const firstToCompare = ({ log, commitIndex }: ServerDraft): LogIndex => maxIndex(commitIndex, after(log.base.index))

/**
 * True if the terms of its entries do not convince this server, and the request would leave some of them uncompared.
 */
export const skipsDoubtful = (server: ServerDraft, { prevLogIndex }: AppendEntries): boolean =>
  server.isInDoubt === true && prevLogIndex >= firstToCompare(server)

/**
 * The last committed entry, if this leader has committed it and does not say so now. Either the request is late, or the
 * leader has forgotten that entry. Only the leader can tell.
 */
export const commitBeyond = ({ log, commitIndex, settings }: ServerDraft, { term, leaderCommit }: AppendEntries): Conflict | null =>
  commitIndex > leaderCommit && settings.drawsTerms === true && log.termAt(commitIndex) === term ? { term, index: commitIndex } : null

/** True if a follower knows of a commit in this term, and its leader does not. */
export const wasReverted = ({ commitIndex }: LeaderDraft, { success, conflict }: AppendEntriesReply): boolean =>
  success && conflict !== null && conflict.index > commitIndex

/** A reverted leader must append nothing more in its term, because it has used those indexes already. */
export const giveUpTerm = (leader: LeaderDraft, witness: NodeId): Decisions => [
  { _tag: 'Ignored', from: witness, why: 'ForgottenCommit' },
  ...becomeFollower(leader, null),
]
