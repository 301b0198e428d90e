import * as t from 'io-ts'
import { LogIndex, NodeId, Term } from './ids.js'
import { reply, request } from './envelope.js'

/*
 * The messages of an election: the RequestVote RPC of Figure 2, the question before it (thesis §9.6), and the request
 * of a leader that hands over (§3.10).
 */

/**
 * "Invoked by candidates to gather votes (§5.2)."
 *
 * @example
 * const request: RequestVote = {
 *   _tag: 'RequestVote', from: nodeId('n2'), to: nodeId('n1'), seq: messageSeq(1),
 *   term: term(1), candidateId: nodeId('n2'), lastLogIndex: logIndex(0), lastLogTerm: term(0), transfer: false,
 * }
 */
export const RequestVote = t.readonly(
  t.type({
    _tag: t.literal('RequestVote'),
    ...request,
    term: Term,
    candidateId: NodeId,
    lastLogIndex: LogIndex,
    lastLogTerm: Term,
    /** True if the leader has asked the candidate to stand (thesis §3.10). Then that leader is no reason to refuse. */
    transfer: t.boolean,
  }),
  'RequestVote',
)
/** A message that `RequestVote` has checked. */
export interface RequestVote extends t.TypeOf<typeof RequestVote> {}

/**
 * A granted vote, or a refusal.
 *
 * @example
 * const reply: RequestVoteReply = {
 *   _tag: 'RequestVoteReply', from: nodeId('n1'), to: nodeId('n2'), re: messageSeq(1), term: term(1), voteGranted: true,
 * }
 */
export const RequestVoteReply = t.readonly(
  t.type({
    _tag: t.literal('RequestVoteReply'),
    ...reply,
    term: Term,
    voteGranted: t.boolean,
  }),
  'RequestVoteReply',
)
/** A message that `RequestVoteReply` has checked. */
export interface RequestVoteReply extends t.TypeOf<typeof RequestVoteReply> {}

/**
 * Asks whether the receiver would vote for the sender in `term`, which is the sender's next term (thesis §9.6). Neither
 * of them enters that term.
 *
 * @example
 * const question: PreVote = {
 *   _tag: 'PreVote', from: nodeId('n2'), to: nodeId('n1'), seq: messageSeq(1),
 *   term: term(1), candidateId: nodeId('n2'), lastLogIndex: logIndex(0), lastLogTerm: term(0),
 * }
 */
export const PreVote = t.readonly(
  t.type({
    _tag: t.literal('PreVote'),
    ...request,
    term: Term,
    candidateId: NodeId,
    lastLogIndex: LogIndex,
    lastLogTerm: Term,
  }),
  'PreVote',
)
/** A message that `PreVote` has checked. */
export interface PreVote extends t.TypeOf<typeof PreVote> {}

/**
 * Granted: the receiver would vote, in the `term` that it was asked about. Otherwise `term` is the receiver's own.
 *
 * @example
 * const answer: PreVoteReply = {
 *   _tag: 'PreVoteReply', from: nodeId('n1'), to: nodeId('n2'), re: messageSeq(1), term: term(1), voteGranted: true,
 * }
 */
export const PreVoteReply = t.readonly(
  t.type({
    _tag: t.literal('PreVoteReply'),
    ...reply,
    term: Term,
    voteGranted: t.boolean,
  }),
  'PreVoteReply',
)
/** A message that `PreVoteReply` has checked. */
export interface PreVoteReply extends t.TypeOf<typeof PreVoteReply> {}

/**
 * A leader hands over. The receiver has the leader's whole log, and stands for election at once (thesis §3.10). Its
 * answer is a RequestVote.
 *
 * @example
 * const timeoutNow: TimeoutNow = {
 *   _tag: 'TimeoutNow', from: nodeId('n1'), to: nodeId('n2'), seq: messageSeq(1), term: term(1), leaderId: nodeId('n1'),
 * }
 */
export const TimeoutNow = t.readonly(t.type({ _tag: t.literal('TimeoutNow'), ...request, term: Term, leaderId: NodeId }), 'TimeoutNow')
/** A message that `TimeoutNow` has checked. */
export interface TimeoutNow extends t.TypeOf<typeof TimeoutNow> {}
