import * as t from 'io-ts'
import { reply, request } from './envelope.js'
import { LogIndex, MessageSeq, NodeId, Term } from './ids.js'
import { Commands, Count } from './messageFields.js'

/* The messages of proposals that a follower forwards to its leader. */

/**
 * A follower forwards the commands of its clients to its leader. `heard` is the last message that the follower got from
 * that leader. `heard` and `seq` together show which of two such messages is newer, even if the follower restarted.
 *
 * @example
 * const proposals: Propose = {
 *   _tag: 'Propose', from: nodeId('n2'), to: nodeId('n1'), seq: messageSeq(1), term: term(1),
 *   heard: messageSeq(7), commands: [Uint8Array.of(1), Uint8Array.of(2)],
 * }
 */
export const Propose = t.readonly(
  t.type({ _tag: t.literal('Propose'), ...request, term: Term, heard: MessageSeq, commands: Commands }),
  'Propose',
)
/** A message that `Propose` has checked. */
export interface Propose extends t.TypeOf<typeof Propose> {}

const LeaderLimit = t.keyof({
  maxUncommittedEntries: null,
  maxUncommittedBytes: null,
  maxUnapplied: null,
  maxLogBytes: null,
  maxPendingWrites: null,
})
/** A limit of a leader, by its name in the options. */
export type LeaderLimit = t.TypeOf<typeof LeaderLimit>

const LeaderRefusal = t.union([
  t.readonly(t.type({ _tag: t.literal('Overloaded'), limit: LeaderLimit })),
  t.readonly(t.type({ _tag: t.literal('Transferring'), to: NodeId })),
])
/** Why a leader does not append a command. */
export type LeaderRefusal = t.TypeOf<typeof LeaderRefusal>

/**
 * The leader appended the first `count` commands, from `firstIndex` on, in the term of this message. `refusal` says why
 * it refused the others, or is null if there are none. If `count` is 0, so is `firstIndex`.
 *
 * From cluster version 6 on, the leader of a `scanMachine` may append fewer commands without a refusal: the follower
 * then sends the rest again. With a `count` of 0 that leader only says that it still holds the batch.
 *
 * @example
 * const taken: ProposeReply = {
 *   _tag: 'ProposeReply', from: nodeId('n1'), to: nodeId('n2'), re: messageSeq(1), term: term(1),
 *   firstIndex: logIndex(9), count: 2, refusal: null,
 * }
 */
export const ProposeReply = t.readonly(
  t.type({
    _tag: t.literal('ProposeReply'),
    ...reply,
    term: Term,
    firstIndex: LogIndex,
    count: Count,
    refusal: t.union([LeaderRefusal, t.null]),
  }),
  'ProposeReply',
)
/** A message that `ProposeReply` has checked. */
export interface ProposeReply extends t.TypeOf<typeof ProposeReply> {}
