import { Answer, Ask } from './askMessages.js'
import { either } from 'fp-ts'
import * as t from 'io-ts'
import { isCutOff } from './annotated.js'
import { Configuration } from './state/configuration.js'
import { reply, request } from './envelope.js'
import { PreVote, PreVoteReply, RequestVote, RequestVoteReply, TimeoutNow } from './electionMessages.js'
import { LogIndex, maxIncludedIndex, NodeId, Term } from './ids.js'
import { Bytes, Entries, Offset } from './messageFields.js'
import { Propose, ProposeReply } from './proposalMessages.js'
import { ReadIndex, ReadIndexReply } from './readMessages.js'
import { WithStarts } from './state/termStarts.js'

export { PreVote, PreVoteReply, RequestVote, RequestVoteReply, TimeoutNow } from './electionMessages.js'
export { Answer, Ask } from './askMessages.js'
export { type LeaderLimit, type LeaderRefusal, Propose, ProposeReply } from './proposalMessages.js'
export { ReadIndex, ReadIndexReply } from './readMessages.js'

/*
 * The RPCs of Figure 2, as one-way messages, with their fields in the order of the paper's boxes. `from` and `to` are
 * the envelope. A request carries a `seq`, and its one reply repeats it as `re`, also in a refusal. Without it, an
 * answer to an old request would look like an answer to a new one.
 */

/**
 * "Invoked by leader to replicate log entries (§5.3); also used as heartbeat (§5.2)."
 *
 * @example
 * const heartbeat: AppendEntries = {
 *   _tag: 'AppendEntries', from: nodeId('n1'), to: nodeId('n2'), seq: messageSeq(1), term: term(1), leaderId: nodeId('n1'),
 *   prevLogIndex: logIndex(0), prevLogTerm: term(0), entries: [], leaderCommit: logIndex(0),
 * }
 */
export const AppendEntries = t.readonly(
  t.type({
    _tag: t.literal('AppendEntries'),
    ...request,
    term: Term,
    leaderId: NodeId,
    prevLogIndex: LogIndex,
    prevLogTerm: Term,
    entries: Entries,
    leaderCommit: LogIndex,
  }),
  'AppendEntries',
)
/** A message that `AppendEntries` has checked. */
export interface AppendEntries extends t.TypeOf<typeof AppendEntries> {}

/**
 * The position where the logs begin to differ, so that the leader can skip a term in one round trip (§5.3: "the
 * follower can include the term of the conflicting entry and the first index it stores for that term"). `term` is null
 * if the follower's log is too short. `index` is then its first free index. A follower that draws its terms always
 * gives null, and the index of its last committed entry.
 *
 * @example
 * // The follower's log ends at 3:
 * const conflict: Conflict = { term: null, index: logIndex(4) }
 */
export const Conflict = t.readonly(t.type({ term: t.union([Term, t.null]), index: LogIndex }), 'Conflict')
/** The position where a follower’s log departs from its leader’s (§5.3). */
export interface Conflict extends t.TypeOf<typeof Conflict> {}

/**
 * On success, the follower's disk holds the log up to `matchIndex`, and that part matches the leader's. On refusal
 * `matchIndex` is 0, and `conflict` says where to go on. A success has a `conflict` only if the follower has committed
 * an entry of this term beyond the request's `leaderCommit`: it names that entry.
 *
 * @example
 * const refusal: AppendEntriesReply = {
 *   _tag: 'AppendEntriesReply', from: nodeId('n2'), to: nodeId('n1'), re: messageSeq(1), term: term(1),
 *   success: false, matchIndex: logIndex(0), conflict: { term: null, index: logIndex(4) },
 * }
 */
export const AppendEntriesReply = t.readonly(
  t.type({
    _tag: t.literal('AppendEntriesReply'),
    ...reply,
    term: Term,
    success: t.boolean,
    matchIndex: LogIndex,
    conflict: t.union([Conflict, t.null]),
  }),
  'AppendEntriesReply',
)
/** A message that `AppendEntriesReply` has checked. */
export interface AppendEntriesReply extends t.TypeOf<typeof AppendEntriesReply> {}

/**
 * "Invoked by leader to send chunks of a snapshot to a follower. Leaders always send chunks in order." (Figure 13)
 *
 * @example
 * const chunk: InstallSnapshot = {
 *   _tag: 'InstallSnapshot', from: nodeId('n1'), to: nodeId('n2'), seq: messageSeq(1), term: term(1), leaderId: nodeId('n1'),
 *   lastIncludedIndex: logIndex(9), lastIncludedTerm: term(1), configuration: votersOnly([nodeId('n1'), nodeId('n2')]),
 *   offset: 0, data: new Uint8Array(3), done: true,
 * }
 */
export const InstallSnapshot = t.readonly(
  t.intersection([
    t.type({
      _tag: t.literal('InstallSnapshot'),
      ...request,
      term: Term,
      leaderId: NodeId,
      lastIncludedIndex: LogIndex,
      lastIncludedTerm: Term,
      /** The latest configuration as of lastIncludedIndex (§7). */
      configuration: Configuration,
      offset: Offset,
      data: Bytes,
      done: t.boolean,
    }),
    WithStarts,
  ]),
  'InstallSnapshot',
)
/** A message that `InstallSnapshot` has checked. */
export interface InstallSnapshot extends t.TypeOf<typeof InstallSnapshot> {}

/**
 * `matchIndex` is the snapshot's last included index, once the follower's disk holds everything up to there. Until then
 * it is 0, and `offset` is the byte that the follower wants next.
 *
 * @example
 * const installed: InstallSnapshotReply = {
 *   _tag: 'InstallSnapshotReply', from: nodeId('n2'), to: nodeId('n1'), re: messageSeq(1),
 *   term: term(1), offset: 3, matchIndex: logIndex(9),
 * }
 */
export const InstallSnapshotReply = t.readonly(
  t.type({
    _tag: t.literal('InstallSnapshotReply'),
    ...reply,
    term: Term,
    offset: Offset,
    matchIndex: LogIndex,
  }),
  'InstallSnapshotReply',
)
/** A message that `InstallSnapshotReply` has checked. */
export interface InstallSnapshotReply extends t.TypeOf<typeof InstallSnapshotReply> {}

const Shape = t.union(
  [
    AppendEntries,
    AppendEntriesReply,
    RequestVote,
    RequestVoteReply,
    PreVote,
    PreVoteReply,
    InstallSnapshot,
    InstallSnapshotReply,
    ReadIndex,
    ReadIndexReply,
    Propose,
    ProposeReply,
    TimeoutNow,
    Ask,
    Answer,
  ],
  'Message',
)
export type Message =
  | RequestVote
  | RequestVoteReply
  | PreVote
  | PreVoteReply
  | AppendEntries
  | AppendEntriesReply
  | InstallSnapshot
  | InstallSnapshotReply
  | ReadIndex
  | ReadIndexReply
  | Propose
  | ProposeReply
  | TimeoutNow
  | Ask
  | Answer

/** Why no honest server sends `m`, although each of its fields is valid; null for a plausible message. */
const implausible = (m: Message): string | null => {
  switch (m._tag) {
    case 'RequestVote':
    case 'PreVote':
      return m.candidateId !== m.from
        ? 'candidateId is not the sender'
        : m.lastLogTerm >= m.term
          ? 'lastLogTerm is not older than term'
          : null
    case 'AppendEntries': {
      if (m.leaderId !== m.from) return 'leaderId is not the sender'
      if (!Number.isSafeInteger(m.prevLogIndex + m.entries.length)) return 'the last index is not a safe integer'
      let last: number = m.prevLogTerm
      for (const entry of m.entries) {
        if (entry.term < last) return 'the terms of entries decrease'
        last = entry.term
      }
      return last > m.term ? 'an entry is newer than term' : null
    }
    case 'InstallSnapshot':
      if (m.leaderId !== m.from) return 'leaderId is not the sender'
      if (m.lastIncludedIndex === 0) return 'a snapshot of nothing'
      if (m.lastIncludedIndex > maxIncludedIndex) return `lastIncludedIndex is above ${maxIncludedIndex}`
      if (m.lastIncludedTerm > m.term) return 'lastIncludedTerm is newer than term'
      if (!Number.isSafeInteger(m.offset + m.data.length)) return 'the end of the chunk is not a safe integer'
      return m.data.length === 0 && !m.done ? 'a chunk of no bytes' : null
    case 'Propose':
      if (m.commands.some(isCutOff)) return 'the annotation of a command is cut off'
      return m.commands.length === 0 ? 'it proposes nothing' : null
    case 'ProposeReply':
      if ((m.count === 0) !== (m.firstIndex === 0)) return 'firstIndex and count do not agree'
      return Number.isSafeInteger(m.firstIndex + m.count) ? null : 'the last index is not a safe integer'
    case 'TimeoutNow':
      return m.leaderId !== m.from ? 'leaderId is not the sender' : null
    case 'RequestVoteReply':
    case 'PreVoteReply':
    case 'AppendEntriesReply':
    case 'InstallSnapshotReply':
    case 'ReadIndex':
    case 'ReadIndexReply':
    case 'Ask':
    case 'Answer':
      return null
  }
}

/**
 * Every message between servers. Decoding checks the fields and their relations: the terms of entries never decrease,
 * and none is newer than the message's term. So the rules can rely on every message. Only the border decodes; see
 * streams/network/inbound.ts.
 *
 * @example
 * import { either } from 'fp-ts'
 * import { Message } from 'rxraft/core'
 * either.isLeft(Message.decode({ _tag: 'RequestVote' })) // true: it names no sender
 */
export const Message = new t.Type<Message, Message>(
  'Message',
  (u): u is Message => Shape.is(u) && implausible(u) === null,
  (u, context) =>
    either.chain((m: Message): t.Validation<Message> => {
      const reason = implausible(m)
      return reason === null ? t.success(m) : t.failure(u, context, reason)
    })(Shape.validate(u, context)),
  t.identity,
)
