import type { Decision, Decisions } from '../decision.js'
import type { RequestId } from '../event.js'
import type { Message } from '../messages.js'
import { leaderOf, leads, type Server, type ServerDraft } from '../state/server.js'
import { ask, askAgain } from './followerReads.js'
import { followerAnswered, takeRead, answerRead } from './leaderReads.js'
import { refuseRead } from './shared.js'

/**
 * Linearizable reads that write nothing (thesis §6.4). A leader gives a read an index, makes sure that it still leads,
 * and confirms the read (leaderReads.ts). A follower asks its leader for the index (followerReads.ts). A state machine
 * that has applied everything up to the index may answer.
 */

/** Readers of this server wait. One request is in flight at a time; later readers go into the next one. */
export const readRequested = (server: ServerDraft, request: RequestId, at: number): Decisions => {
  const { id, role } = server
  if (leads(server)) {
    const isPending = server.role.reads.some(({ from }) => from === id)
    return isPending ? [refuseRead(request, { _tag: 'Overloaded', limit: 'maxReads' })] : takeRead(server, id, request)
  }
  if (role._tag !== 'Follower' || role.leader === null) return [refuseRead(request, { _tag: 'NotLeader', leader: null })]
  if (role.question !== undefined) return [refuseRead(request, { _tag: 'Overloaded', limit: 'maxReads' })]
  return [ask(server, role, role.leader, request, at)]
}

/** True if a read waits here: a message may then have an effect on it. */
export const hasReads = ({ role }: ServerDraft): boolean =>
  (role._tag === 'Leader' && role.reads.length > 0) || (role._tag === 'Follower' && role.question !== undefined)

/** `decided` by the message's own rule, and the effect of the message on reads. */
export const readsAfter = (server: ServerDraft, message: Message, decided: Decisions, at: number): Decisions => {
  if (message._tag === 'AppendEntriesReply' && leads(server)) return followerAnswered(server, message.from, decided)
  return message._tag === 'AppendEntries' ? [...decided, ...askAgain(server, at)] : decided
}

/**
 * Reads are lost with the leader that was to confirm them, and with its term. This is derived from the changes of a
 * step, so no rule can forget it. A follower that had asked gets the refusal too.
 */
export const refuseLostReads = (before: Server, draft: ServerDraft): Decisions => {
  const { role } = before
  if (!hasReads(before) || (before.currentTerm === draft.currentTerm && leaderOf(before) === leaderOf(draft))) return []
  if (role._tag === 'Leader') return role.reads.map((read): Decision => answerRead(draft, read, null))
  return role._tag === 'Follower' && role.question !== undefined
    ? [refuseRead(role.question.request, { _tag: 'NotLeader', leader: leaderOf(draft) })]
    : []
}
