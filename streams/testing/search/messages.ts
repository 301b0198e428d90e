import { either } from 'fp-ts'
import { votersOnly } from '../../../src/raft/state/configuration.js'
import { configurationEntry, configurationOf, type Entry } from '../../../src/raft/state/entry.js'
import { messageSeq, type NodeId } from '../../../src/raft/ids.js'
import type { Message } from '../../../src/raft/messages.js'
import type { Server } from '../../../src/raft/state/server.js'

/** Other names for the servers: a permutation. */
export type Renaming = (id: NodeId) => NodeId

/** The voters of a configuration. A change removes one voter here, so it is never joint (thesis §4.1). */
const votersIn = ({ command }: Entry): ReadonlyArray<NodeId> => {
  let voters = knownVoters.get(command)
  if (voters === undefined) {
    const configuration = either.toUnion(configurationOf(command))
    if (typeof configuration === 'string' || configuration._tag !== 'Simple') throw new Error('the search changes one voter at a time')
    knownVoters.set(command, (voters = configuration.voters.map(({ id }) => id)))
  }
  return voters
}
const knownVoters = new WeakMap<Uint8Array, ReadonlyArray<NodeId>>()

/** The same text for equal entries. Names are words of their own in it, so that a color can leave them out. */
export const keyOfEntry = (entry: Entry): string =>
  entry.kind === 'configuration'
    ? `${entry.term}m ${votersIn(entry).join(' ')}`
    : `${entry.term}${String(entry.kind)[0]}${entry.command.join('.')}`
const keyOfEntries = (entries: ReadonlyArray<Entry>): string => entries.map(keyOfEntry).join()

/**
 * The same text for messages with the same meaning, and different texts for others. A refusal without a conflict
 * reports only its term, so its sender and the number of its request do not matter.
 */
export const keyOfMessage = (m: Message): string => {
  if (saysItsTermOnly(m)) return `T>${m.to}@${m.term}`
  switch (m._tag) {
    case 'RequestVote':
      return `V${m.from}>${m.to}@${m.term} ${m.lastLogIndex}/${m.lastLogTerm}`
    case 'RequestVoteReply':
      return `v${m.from}>${m.to}@${m.term}`
    case 'PreVote':
      return `P${m.from}>${m.to}@${m.term} ${m.lastLogIndex}/${m.lastLogTerm}`
    case 'PreVoteReply':
      return `p${m.from}>${m.to}@${m.term}`
    case 'AppendEntries':
      return `A${m.from}>${m.to}@${m.term}#${m.seq} ${m.prevLogIndex}/${m.prevLogTerm} ${m.leaderCommit} ${keyOfEntries(m.entries)}`
    case 'AppendEntriesReply':
      return `a${m.from}>${m.to}@${m.term}#${m.re} ${m.success} ${m.matchIndex} ${m.conflict === null ? '' : `${m.conflict.index}/${m.conflict.term}`}`
    case 'TimeoutNow':
      return `N${m.from}>${m.to}@${m.term}`
    case 'InstallSnapshot':
    case 'InstallSnapshotReply':
      throw new Error('the search takes no snapshots')
    case 'ReadIndex':
    case 'ReadIndexReply':
      throw new Error('the search takes no reads')
    case 'Propose':
    case 'ProposeReply':
      throw new Error('the search forwards no proposals')
    case 'Ask':
    case 'Answer':
      throw new Error('the search has Raft alone')
  }
}

const saysItsTermOnly = (m: Message): boolean =>
  m._tag === 'RequestVoteReply' || m._tag === 'PreVoteReply'
    ? !m.voteGranted
    : m._tag === 'AppendEntriesReply' && !m.success && m.conflict === null

export const renamedEntry = (entry: Entry, to: Renaming): Entry =>
  entry.kind === 'configuration' ? configurationEntry(entry.term, votersOnly(votersIn(entry).map(to))) : entry

export const renamedMessage = (m: Message, to: Renaming): Message => {
  const ends = { from: to(m.from), to: to(m.to) }
  switch (m._tag) {
    case 'RequestVote':
    case 'PreVote':
      return { ...m, ...ends, candidateId: to(m.candidateId) }
    case 'AppendEntries':
      return { ...m, ...ends, leaderId: to(m.leaderId), entries: m.entries.map((entry) => renamedEntry(entry, to)) }
    case 'InstallSnapshot':
    case 'TimeoutNow':
      return { ...m, ...ends, leaderId: to(m.leaderId) }
    case 'RequestVoteReply':
    case 'PreVoteReply':
    case 'AppendEntriesReply':
    case 'InstallSnapshotReply':
    case 'ReadIndex':
    case 'ReadIndexReply':
    case 'Propose':
    case 'ProposeReply':
    case 'Ask':
    case 'Answer':
      return { ...m, ...ends }
  }
}

/** The leader and the follower of an AppendEntries or its answer; null for other messages. */
export const channelOf = (m: Message): { readonly leader: NodeId; readonly follower: NodeId; readonly seq: number } | null =>
  m._tag === 'AppendEntries'
    ? { leader: m.from, follower: m.to, seq: m.seq }
    : m._tag === 'AppendEntriesReply'
      ? { leader: m.to, follower: m.from, seq: m.re }
      : null

/** The same message with another `seq` or `re`. */
export const withSeq = (m: Message, seq: number): Message =>
  'seq' in m ? (m.seq === seq ? m : { ...m, seq: messageSeq(seq) }) : m.re === seq ? m : { ...m, re: messageSeq(seq) }

/**
 * The meaning of a request's number: its rank among the unanswered requests of its leader, from 1. It is 0 if the
 * request is not among them, or if no server leads that term any more. Votes differ only by their term.
 */
export const rankOfSeq = (m: Message, leader: Server | null): number => {
  const channel = channelOf(m)
  return channel === null ? 0 : rankAmongUnanswered({ ...channel, term: m.term }, leader)
}

export const rankAmongUnanswered = (
  { follower, seq, term }: { readonly follower: NodeId; readonly seq: number; readonly term: number },
  leader: Server | null,
): number => {
  if (leader?.role._tag !== 'Leader' || leader.currentTerm !== term) return 0
  return 1 + (leader.role.follower(follower)?.inflight ?? []).findIndex((request) => request.seq === seq)
}
