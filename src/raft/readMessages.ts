import * as t from 'io-ts'
import { reply, request } from './envelope.js'
import { LogIndex, Term } from './ids.js'

/* The messages of a read that a follower answers (thesis §6.4). */

/**
 * A follower asks its leader for the index that a state machine must have applied to answer present readers (thesis
 * §6.4).
 *
 * @example
 * const question: ReadIndex = { _tag: 'ReadIndex', from: nodeId('n2'), to: nodeId('n1'), seq: messageSeq(1), term: term(1) }
 */
export const ReadIndex = t.readonly(t.type({ _tag: t.literal('ReadIndex'), ...request, term: Term }), 'ReadIndex')
/** A message that `ReadIndex` has checked. */
export interface ReadIndex extends t.TypeOf<typeof ReadIndex> {}

/**
 * The index. Null if the server that was asked does not lead, or no longer leads.
 *
 * @example
 * const answer: ReadIndexReply = {
 *   _tag: 'ReadIndexReply', from: nodeId('n1'), to: nodeId('n2'), re: messageSeq(1), term: term(1), index: logIndex(9),
 * }
 */
export const ReadIndexReply = t.readonly(
  t.type({
    _tag: t.literal('ReadIndexReply'),
    ...reply,
    term: Term,
    index: t.union([LogIndex, t.null]),
  }),
  'ReadIndexReply',
)
/** A message that `ReadIndexReply` has checked. */
export interface ReadIndexReply extends t.TypeOf<typeof ReadIndexReply> {}
