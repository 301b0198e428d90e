import type { Send } from '../../../src/raft/effect.js'
import { byCodeUnit, logIndex, messageSeq, type NodeId, type WriteSeq, writeSeq } from '../../../src/raft/ids.js'
import type { Member } from '../../../src/raft/state/configuration.js'
import type { Log } from '../../../src/raft/state/log.js'
import { logFrom } from '../../../src/raft/state/chunkedLog.js'
import { WriteProgress } from '../../../src/raft/state/writeProgress.js'
import { Counters } from '../../../src/raft/state/counters.js'
import { Progress } from '../../../src/raft/state/progress.js'
import { Candidate, Follower, Leader, PreCandidate, type Role } from '../../../src/raft/state/role.js'
import type { Recovered, Server } from '../../../src/raft/state/server.js'
import type { DiskRecord } from '../disk.js'
import { keyOfEntry, keyOfMessage, renamedEntry, renamedMessage, type Renaming, withSeq } from './messages.js'

/**
 * A server and its disk, as a value: the part of a cluster's state that belongs to one server. `HandServer` is the same
 * as an object that changes.
 */
export interface SearchedHost {
  readonly server: Server
  /** The state that is certainly on its disk. */
  readonly disk: Recovered
  /** Records that were written but not acknowledged. */
  readonly unsynced: ReadonlyArray<DiskRecord>
  /** Sends that wait for a write. */
  readonly waiting: ReadonlyArray<Send>
  readonly flushDue: boolean
}

/**
 * The canonical form of a host: hosts that will behave alike have the same form. It leaves out these parts or makes
 * them relative, because nothing depends on them:
 *
 *  - Generations of timers become 0: the search tries a timeout only with the present one, because an old one changes
 *    nothing.
 *  - Numbers of writes count from the last acknowledged one: they are compared with each other only.
 *  - Numbers of requests become ranks among the unanswered ones (`rankOfSeq`): a leader looks for an answer's number
 *    only there.
 *  - Votes, and messages that wait for one write, are ordered by name: nothing looks at their order.
 *  - The leader that a follower knows is left out: it is for clients, and no rule uses it.
 *  - The times at which a request was sent and a server was heard become 0: time stands still in the search.
 *  - The request at which a match was learned becomes the last one of all: no disk loses anything here.
 *  - Heartbeats without an answer are counted to `silences`: see `silencesOf`.
 */
export const canonical = ({ server, disk, unsynced, waiting, flushDue }: SearchedHost, silences: number): SearchedHost => {
  const { acknowledged, index, pending } = server.writeProgress
  const relative = (seq: WriteSeq): WriteSeq => writeSeq(Math.max(0, seq - acknowledged))
  const role = canonicalRole(server.role, relative, silences)
  const writeProgress = new WriteProgress(
    index,
    relative(server.writeProgress.written),
    writeSeq(0),
    pending.map(({ seq, lastIndex }) => ({ seq: relative(seq), lastIndex, askedAt: 0 })),
  )
  const requests = role._tag === 'Leader' ? Math.max(0, ...role.followers.map(({ inflight }) => inflight.length)) : 0
  return {
    server: { ...server, role, writeProgress, counters: Counters.start().with({ messages: messageSeq(requests) }) },
    disk,
    unsynced: unsynced.map((record) => ({ ...record, seq: relative(record.seq) })),
    waiting: waiting
      .map((send) => ({ ...send, after: send.after === null ? null : relative(send.after) }))
      .sort((a, b) => byCodeUnit(keyOfSend(a), keyOfSend(b))),
    flushDue,
  }
}

const follower = new Follower(null)

/** From three heartbeats without an answer on, all counts mean the same (replication.ts). */
const allSilences = 3

/**
 * The number of heartbeats without an answer up to which counts differ: 0 if no leader can send a fourth heartbeat,
 * because only that one needs the count.
 */
export const silencesOf = ({ heartbeats }: { readonly heartbeats: number }): number => (heartbeats > allSilences ? allSilences : 0)

const canonicalRole = (role: Role, relative: (seq: WriteSeq) => WriteSeq, silences: number): Role => {
  switch (role._tag) {
    case 'Follower':
      return follower
    case 'PreCandidate':
      return new PreCandidate(byName(role.votes))
    case 'Candidate':
      return new Candidate(relative(role.ownVote), byName(role.votes))
    case 'Leader':
      return new Leader(role.followers.map((it) => canonicalProgress(it, silences)))
  }
}

const byName = (votes: ReadonlyArray<Member>): ReadonlyArray<Member> => [...votes].sort((a, b) => byCodeUnit(a.id, b.id))

const canonicalProgress = (progress: Progress, silences: number): Progress =>
  progress.with({
    inflight: progress.inflight.map((request, i) => ({ ...request, seq: messageSeq(i + 1), sentAt: 0 })),
    silentHeartbeats: Math.min(progress.silentHeartbeats, silences),
    heardAt: 0,
    answered: { seq: messageSeq(0), sentAt: 0 },
    matchedAt: messageSeq(Number.MAX_SAFE_INTEGER),
  })

/** The same host if no server crashes any more: only a server that starts reads the commit index on its disk. */
export const afterLastRestart = (host: SearchedHost): SearchedHost => ({
  ...host,
  disk: { ...host.disk, commitIndex: logIndex(0) },
  unsynced: host.unsynced.filter(({ _tag }) => _tag !== 'CommitIndex'),
})

/** The answers that wait here for `leader`, with new numbers, because its unanswered requests have changed. */
export const renumbered = (host: SearchedHost, leader: NodeId, numberOf: (seq: number) => number): SearchedHost => {
  const waiting = host.waiting.map((send) => {
    const { message } = send
    if (message._tag !== 'AppendEntriesReply' || message.to !== leader) return send
    return { ...send, message: withSeq(message, numberOf(message.re)) }
  })
  return canonical({ ...host, waiting }, allSilences)
}

/** The same text for equal canonical hosts, and different texts for different ones. */
export const keyOfHost = ({ server, disk, unsynced, waiting, flushDue }: SearchedHost): string => {
  const { id, currentTerm, votedFor, log, commitIndex, lastApplied, applyingIndex, role, writeProgress } = server
  return [
    `${id}${flushDue ? '!' : ''} T${currentTerm} ${votedFor} ${keyOfLog(log)} ${commitIndex} ${applyingIndex} ${lastApplied}`,
    keyOfRole(role),
    `${writeProgress.index} ${writeProgress.pending.map(({ lastIndex }) => lastIndex).join()}`,
    `T${disk.currentTerm} ${disk.votedFor} ${keyOfLog(disk.log)} ${disk.commitIndex}`,
    unsynced.map(keyOfRecord).join(),
    waiting.map(keyOfSend).join(),
  ].join('|')
}

export const keyOfLog = (log: Log): string => [...log].map(keyOfEntry).join()

const keyOfSend = ({ after, message }: Send): string => `${after}:${keyOfMessage(message)}`

const keyOfRole = (role: Role): string => {
  switch (role._tag) {
    case 'Follower':
      return 'F'
    case 'PreCandidate':
      return `P${role.votes.map(({ id }) => id).join()}`
    case 'Candidate':
      return `C${role.ownVote} ${role.votes.map(({ id }) => id).join()}`
    case 'Leader':
      return `L${role.followers.map(keyOfProgress).join()}`
  }
}

const keyOfProgress = ({ id, nextIndex, matchIndex, sentCommit, flow, inflight, silentHeartbeats }: Progress): string =>
  `${id} ${flow[0]} ${nextIndex} ${matchIndex} ${sentCommit} ${silentHeartbeats} ${inflight.map((it) => `${it.prevLogIndex}-${it.lastIndex}b${it.bytes}`).join('+')}`

const keyOfRecord = (record: DiskRecord): string => {
  const { seq } = record
  switch (record._tag) {
    case 'HardState':
      return `${seq}T${record.hardState.currentTerm} ${record.hardState.votedFor}`
    case 'Truncate':
      return `${seq}<${record.from}`
    case 'Entry':
      return `${seq}=${record.index} ${keyOfEntry(record.entry)}`
    case 'CommitIndex':
      return `${seq}c${record.commitIndex}`
    case 'Snapshot':
      throw new Error('the search takes no snapshots')
  }
}

/** The same with other names. The log begins with all servers as voters, whatever their names. */
export const renamedHost = ({ server, disk, unsynced, waiting, flushDue }: SearchedHost, to: Renaming): SearchedHost => {
  const orNull = (id: NodeId | null): NodeId | null => (id === null ? null : to(id))
  return canonical(
    {
      server: {
        ...server,
        id: to(server.id),
        votedFor: orNull(server.votedFor),
        log: renamedLog(server.log, to),
        role: renamedRole(server.role, to),
      },
      disk: { ...disk, votedFor: orNull(disk.votedFor), log: renamedLog(disk.log, to) },
      unsynced: unsynced.map((record) => renamedRecord(record, to)),
      waiting: waiting.map((send) => ({ ...send, message: renamedMessage(send.message, to) })),
      flushDue,
    },
    allSilences,
  )
}

const renamedRecord = (record: DiskRecord, to: Renaming): DiskRecord => {
  if (record._tag === 'Entry') return { ...record, entry: renamedEntry(record.entry, to) }
  if (record._tag !== 'HardState') return record
  const { votedFor } = record.hardState
  return { ...record, hardState: { ...record.hardState, votedFor: votedFor === null ? null : to(votedFor) } }
}

const renamedLog = (log: Log, to: Renaming): Log => {
  const entries = [...log]
  const hasMembers = entries.some(({ kind }) => kind === 'configuration')
  return hasMembers
    ? logFrom(
        log.base,
        entries.map((entry) => renamedEntry(entry, to)),
      )
    : log
}

const renamedRole = (role: Role, to: Renaming): Role => {
  switch (role._tag) {
    case 'Follower':
      return role
    case 'PreCandidate':
      return new PreCandidate(role.votes.map(({ id, incarnation }) => ({ id: to(id), incarnation })))
    case 'Candidate':
      return new Candidate(
        role.ownVote,
        role.votes.map(({ id, incarnation }) => ({ id: to(id), incarnation })),
      )
    case 'Leader':
      return new Leader(
        role.followers
          .map((progress) => Progress.of({ id: to(progress.id), incarnation: progress.incarnation }, progress.nextIndex, 0).with(progress))
          .sort((a, b) => byCodeUnit(a.id, b.id)),
      )
  }
}
