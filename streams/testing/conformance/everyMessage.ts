import { type LogIndex, logIndex, messageSeq, type NodeId, term } from '../../../src/raft/ids.js'
import type { Message } from '../../../src/raft/messages.js'
import { votersOnly } from '../../../src/raft/state/configuration.js'
import { commandEntry, configurationEntry, noopEntry } from '../../../src/raft/state/entry.js'
import { defaultTuning } from '../../server/options/options.js'
import { snapshotBytes } from './values.js'

const commandBytes = 300_000

/** A small message with a number that distinguishes it from others. */
export const numbered = (from: NodeId, to: NodeId, re: number): Message => ({
  _tag: 'RequestVoteReply',
  from,
  to,
  re: messageSeq(re),
  term: term(1),
  voteGranted: true,
})

/** The longest message of a server with default options: an entry with a command of `maxCommandBytes`. */
export const longestMessage = (from: NodeId, to: NodeId): Message => {
  const entries = [commandEntry(term(1), snapshotBytes(5, defaultTuning.maxCommandBytes))]
  const before = { prevLogIndex: logIndex(0), prevLogTerm: term(0), leaderCommit: logIndex(0) }
  return { _tag: 'AppendEntries', from, to, seq: messageSeq(1), term: term(1), leaderId: from, ...before, entries }
}

const at: LogIndex = logIndex(2 ** 40)

/** One message of each kind, with large numbers and with bytes of every value. */
export const everyMessage = (from: NodeId, to: NodeId): ReadonlyArray<Message> => {
  const t = term(2 ** 40)
  const asks = { from, to, seq: messageSeq(2 ** 45), term: t }
  const answers = { from, to, re: messageSeq(2 ** 45), term: t }
  const configuration = votersOnly([from, to])
  const entries = [noopEntry(t), commandEntry(t, snapshotBytes(1, commandBytes)), configurationEntry(t, configuration)]
  const last = { lastIncludedIndex: at, lastIncludedTerm: t }
  return [
    { _tag: 'PreVote', ...asks, candidateId: from, lastLogIndex: at, lastLogTerm: term(7) },
    { _tag: 'PreVoteReply', ...answers, voteGranted: false },
    { _tag: 'RequestVote', ...asks, candidateId: from, lastLogIndex: at, lastLogTerm: term(7), transfer: true },
    { _tag: 'RequestVoteReply', ...answers, voteGranted: true },
    { _tag: 'AppendEntries', ...asks, leaderId: from, prevLogIndex: at, prevLogTerm: t, entries, leaderCommit: at },
    { _tag: 'AppendEntriesReply', ...answers, success: false, matchIndex: logIndex(0), conflict: { term: null, index: at } },
    { _tag: 'InstallSnapshot', ...asks, leaderId: from, ...last, configuration, offset: 1_000, data: snapshotBytes(2, 70_000), done: true },
    { _tag: 'InstallSnapshotReply', ...answers, offset: 2_000, matchIndex: at },
    { _tag: 'ReadIndex', ...asks },
    { _tag: 'ReadIndexReply', ...answers, index: null },
    { _tag: 'TimeoutNow', ...asks, leaderId: from },
    { _tag: 'Propose', ...asks, heard: messageSeq(1), commands: [snapshotBytes(3, 500), new Uint8Array(0)] },
    { _tag: 'ProposeReply', ...answers, refusal: null, firstIndex: at, count: 3 },
    { _tag: 'Ask', ...asks, data: snapshotBytes(4, 300) },
    { _tag: 'Answer', ...answers, data: new Uint8Array(0) },
  ]
}
