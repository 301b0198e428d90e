import type { Decision, Decisions } from '../decision.js'
import type { RequestId } from '../event.js'
import type { Message } from '../messages.js'
import { maxReadRounds } from '../state/reads.js'
import { leaderOf, leads, type Server, type ServerDraft } from '../state/server.js'
import { ask, askAgain, questionsOf, refuseQuestions } from './followerReads.js'
import { followerAnswered, takeRead, answerRead } from './leaderReads.js'
import { refuseRead } from './shared.js'

/**
 * Linearizable reads that write nothing (thesis §6.4). A leader gives a read an index, makes sure that it still leads,
 * and confirms the read (leaderReads.ts). A follower asks its leader for the index (followerReads.ts). A state machine
 * that has applied everything up to the index may answer.
 */

/** Readers of this server wait. They never join a request that is already in flight. */
export const readRequested = (server: ServerDraft, request: RequestId, at: number): Decisions => {
  const { id, role, settings } = server
  if (leads(server)) {
    const isFull = server.role.reads.filter(({ from }) => from === id).length >= maxReadRounds(settings)
    return isFull ? [refuseRead(request, { _tag: 'Overloaded', limit: 'maxReads' })] : takeRead(server, id, request)
  }
  if (role._tag !== 'Follower' || role.leader === null) return [refuseRead(request, { _tag: 'NotLeader', leader: null })]
  if (questionsOf(role).length >= maxReadRounds(settings)) return [refuseRead(request, { _tag: 'Overloaded', limit: 'maxReads' })]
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
  return role._tag === 'Follower' ? refuseQuestions(questionsOf(role), leaderOf(draft)) : []
}
