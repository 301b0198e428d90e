import type { Decision, Decisions } from '../decision.js'
import type { RequestId } from '../event.js'
import type { MessageSeq, NodeId } from '../ids.js'
import type { ReadIndexReply } from '../messages.js'
import { maxReadStallMs, type Question, stallAfter } from '../state/reads.js'
import type { Follower } from '../state/role.js'
import type { ServerDraft } from '../state/server.js'
import { nextMessage, refuseRead } from './shared.js'

/**
 * Thesis §6.4: a follower helps with reads. It asks its leader for a current readIndex. Its own state machine answers
 * once it has applied everything up to there.
 */

/** The questions that have no answer yet, oldest first. */
export const questionsOf = ({ question }: Follower): ReadonlyArray<Question> => {
  if (question === undefined) return []
  const { request, seq, askedAt, earlier = [] } = question
  return [...earlier, { request, seq, askedAt }]
}

const withQuestions = (role: Follower, questions: ReadonlyArray<Question>): Follower => {
  const newest = questions.at(-1)
  return role.asking(newest === undefined || questions.length === 1 ? newest : { ...newest, earlier: questions.slice(0, -1) })
}

/** New readers always get a new number. A question that left before they came proves nothing about their time. */
export const ask = (server: ServerDraft, role: Follower, leader: NodeId, request: RequestId, at: number): Decision => {
  const question: Question = { request, seq: nextMessage(server), askedAt: at }
  server.role = withQuestions(role, [...questionsOf(role), question])
  return sendQuestion(server, leader, question.seq)
}

/**
 * The leader is alive, but has not answered for an election timeout: the question or its answer is lost or late. Only
 * the newest question is repeated, because its answer settles the others. With `tolerateSlowness` it keeps its number,
 * so a late answer still counts. If the leader is silent too, the election timer ends the wait.
 * If it goes on to ignore the question, `maxReadStallMs` does.
 */
export const askAgain = (server: ServerDraft, at: number): Decisions => {
  const { role, settings } = server
  if (role._tag !== 'Follower' || role.question === undefined || role.leader === null) return []
  if (at - role.question.askedAt <= settings.electionTimeoutMs.min) return []
  const stalledMs = stallAfter(role.question.stalledMs ?? 0, at - role.question.askedAt)
  if (stalledMs > maxReadStallMs) {
    server.role = withQuestions(role, [])
    return refuseQuestions(questionsOf(role), role.leader)
  }
  const seq = settings.tolerateSlowness === true ? role.question.seq : nextMessage(server)
  const repeated: Question = { ...role.question, seq, askedAt: at, stalledMs }
  server.role = role.asking(repeated)
  return [sendQuestion(server, role.leader, seq)]
}

export const sendQuestion = ({ id, currentTerm }: ServerDraft, to: NodeId, seq: MessageSeq): Decision => ({
  _tag: 'Send',
  after: null,
  message: { _tag: 'ReadIndex', from: id, to, seq, term: currentTerm },
})

/**
 * The state machine may answer the readers once it has applied everything up to this index. The answer also settles
 * all earlier questions, because their readers were already waiting when this question left. Its number must match
 * exactly: an answer from before a restart may have a higher number than every question.
 */
export const receiveReadIndexReply = (server: ServerDraft, { re, term, index }: ReadIndexReply): Decisions => {
  const { role, currentTerm } = server
  if (role._tag !== 'Follower' || term !== currentTerm) return []
  const questions = questionsOf(role)
  const count = questions.findIndex(({ seq }) => seq === re) + 1
  if (count === 0) return []
  server.role = withQuestions(role, questions.slice(count))
  const settled = questions.slice(0, count)
  return index === null ? refuseQuestions(settled, null) : settled.map(({ request }) => ({ _tag: 'ReadConfirmed', request, index }))
}

/** Refuses the readers of these questions. `leader` is the server that they may ask instead. */
export const refuseQuestions = (questions: ReadonlyArray<Question>, leader: NodeId | null): Decisions =>
  questions.map(({ request }) => refuseRead(request, { _tag: 'NotLeader', leader }))
