import type { Decision, Decisions } from '../decision.js'
import type { RequestVote } from '../messages.js'
import type { ServerDraft } from '../state/server.js'
import { withdrawQuestion, yieldToUnknownVoter } from './preVote.js'
import { armElectionTimer } from './shared.js'
import { isUpToDate } from './votes.js'

/** RequestVote RPC — "invoked by candidates to gather votes (§5.2)". */
export const receiveRequestVote = (server: ServerDraft, rpc: RequestVote): Decisions => {
  const { votedFor, currentTerm, log } = server

  // 1. Reply false if term < currentTerm (§5.1).
  const current = rpc.term === currentTerm
  // 2. If votedFor is null or candidateId, and candidate's log is at least as
  //    up-to-date as receiver's log, grant vote (§5.2, §5.4).
  const free = votedFor === null || votedFor === rpc.candidateId
  const voteGranted = current && free && isUpToDate(log, rpc)

  if (voteGranted && votedFor === null) server.votedFor = rpc.candidateId
  if (voteGranted) withdrawQuestion(server)
  if (!voteGranted) yieldToUnknownVoter(server, rpc)

  return [...(voteGranted ? [armElectionTimer(server)] : []), answerVote(server, rpc, voteGranted)]
}

/** A vote waits for the disk, so that a crash cannot make this server forget it. A refusal promises nothing. */
export const answerVote = ({ id: from, currentTerm: term }: ServerDraft, rpc: RequestVote, voteGranted: boolean): Decision => ({
  _tag: 'Send',
  message: { _tag: 'RequestVoteReply', from, to: rpc.from, re: rpc.seq, term, voteGranted },
  after: voteGranted ? 'thisWrite' : null,
})
