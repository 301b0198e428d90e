import type { Effect, Write } from './effect.js'
import type { Refusal, TransferRefusal } from './error.js'
import type { Entry } from './state/entry.js'
import type { RaftEvent } from './event.js'
import type { LogBase } from './state/log.js'
import { membershipSentence } from './membershipRefusal.js'
import type { Message } from './messages.js'
import type { Configuration } from './state/configuration.js'
import type { MembershipChange } from './state/membershipChange.js'
import type { Role } from './state/role.js'
import type { Server } from './state/server.js'
import type { Step } from './step.js'

/** Prints each thing as one line, the same in traces, transcripts, failures and docs. */

/** `n1 Follower  T3 vote n2 commit 0 log [1 1 2]` — the log by the terms of its entries. */
export const printServer = ({ id, role, currentTerm, votedFor, commitIndex, log, writeProgress }: Server): string => {
  const lag = writeProgress.index < log.lastIndex ? ` durable ${writeProgress.index}` : ''
  return `${id} ${printRole(role).padEnd(9)} T${currentTerm} vote ${votedFor ?? '-'} commit ${commitIndex} log ${printBase(log.base)}${printTerms([...log])}${lag}`
}

/** A role in one word. */
const printRole = (role: Role): string => role._tag

/** The last entry in a snapshot, as index/term. */
const printBase = ({ index, term }: LogBase): string => (index === 0 ? '' : `${index}/${term} `)

const printTerms = (entries: ReadonlyArray<Entry>): string => {
  const shown = entries.slice(-12).map(({ term }) => term)
  return `[${entries.length > shown.length ? '… ' : ''}${shown.join(' ')}]`
}

/** `n2→n3 RequestVote T1 last 0/0` — positions as index/term. */
export const printMessage = (m: Message): string => {
  const head = `${m.from}→${m.to}`
  switch (m._tag) {
    case 'RequestVote':
      return `${head} RequestVote T${m.term} last ${m.lastLogIndex}/${m.lastLogTerm}${m.transfer ? ' transfer' : ''}`
    case 'RequestVoteReply':
      return `${head} ${m.voteGranted ? 'granted' : 'denied'} T${m.term}`
    case 'PreVote':
      return `${head} PreVote T${m.term} last ${m.lastLogIndex}/${m.lastLogTerm}`
    case 'PreVoteReply':
      return `${head} would ${m.voteGranted ? 'grant' : 'deny'} T${m.term}`
    case 'TimeoutNow':
      return `${head} TimeoutNow T${m.term}`
    case 'AppendEntries': {
      const what = m.entries.length === 0 ? '' : ` entries ${printTerms(m.entries)}`
      return `${head} AppendEntries T${m.term} prev ${m.prevLogIndex}/${m.prevLogTerm}${what} commit ${m.leaderCommit}`
    }
    case 'AppendEntriesReply': {
      if (m.success) return `${head} appended T${m.term} match ${m.matchIndex}`
      return `${head} refused T${m.term}${m.conflict === null ? '' : ` conflict ${m.conflict.index}/${m.conflict.term ?? '-'}`}`
    }
    case 'InstallSnapshot':
      return `${head} InstallSnapshot T${m.term} last ${m.lastIncludedIndex}/${m.lastIncludedTerm} bytes ${m.offset}…${m.offset + m.data.length}${m.done ? ' done' : ''}`
    case 'InstallSnapshotReply':
      return `${head} ${m.matchIndex > 0 ? 'installed' : 'wants'} T${m.term} ${m.matchIndex > 0 ? `match ${m.matchIndex}` : `byte ${m.offset}`}`
    case 'ReadIndex':
      return `${head} ReadIndex T${m.term}`
    case 'ReadIndexReply':
      return `${head} ${m.index === null ? 'unreadable' : 'readable'} T${m.term}${m.index === null ? '' : ` from ${m.index}`}`
    case 'Ask':
    case 'Answer':
      return `${head} ${m._tag} ${m.data.length} ${m.data.length === 1 ? 'byte' : 'bytes'}`
    case 'Propose':
      return `${head} Propose T${m.term} ×${m.commands.length}`
    case 'ProposeReply': {
      const where = m.count === 0 ? '' : ` from ${m.firstIndex}`
      return `${head} took T${m.term} ×${m.count}${where}${m.refusal === null ? '' : `: ${printRefusal(m.refusal)}`}`
    }
  }
}

/** A configuration in a few words: its voters, and its learners after a +. */
export const printConfiguration = (c: Configuration): string =>
  c._tag === 'Joint'
    ? `${printConfiguration(c.old)} → ${printConfiguration(c.new)}`
    : [...c.voters.map(({ id }) => id), ...c.learners.map(({ id }) => `+${id}`)].join(' ') || 'no members'

const printChange = ({ add = [], promote = [], demote = [], remove = [], move = [] }: MembershipChange): string =>
  Object.entries({ add: add.map(({ id }) => id), promote, demote, remove, move: move.map(({ id }) => id) })
    .filter(([, ids]) => ids.length > 0)
    .map(([verb, ids]) => `${verb} ${ids.join(' ')}`)
    .join(', ')

/** A write in a few words. */
export const printWrite = ({ snapshot, hardState, truncateFrom, firstIndex, entries }: Write): string =>
  [
    ...(snapshot === null ? [] : [`log after snapshot ${snapshot.ref} of ${snapshot.base.index}/${snapshot.base.term}`]),
    ...(hardState === null ? [] : [`T${hardState.currentTerm} vote ${hardState.votedFor ?? '-'}`]),
    ...(truncateFrom === null ? [] : [`truncate from ${truncateFrom}`]),
    ...(entries.length === 0 ? [] : [`entries ${firstIndex}… ${printTerms(entries)}`]),
  ].join(', ')

/** An effect in a few words. */
export const printEffect = (effect: Effect): string => {
  switch (effect._tag) {
    case 'Persist':
      return `persist #${effect.seq} ${printWrite(effect.write)}`
    case 'Send':
      return `send    ${printMessage(effect.message)}${effect.after === null ? '' : ` after #${effect.after}`}`
    case 'Apply':
      return `apply   ${effect.firstIndex}…${effect.firstIndex + effect.entries.length - 1}`
    case 'Restore':
      return `restore snapshot ${effect.snapshot.ref} of ${effect.base.index}/${effect.base.term}`
    case 'StoreSnapshot':
      return `store   snapshot ${effect.ref} of ${effect.base.index}/${effect.base.term} bytes ${effect.offset}…${effect.offset + effect.data.length}${effect.last ? ' last' : ''}`
    case 'ReadChunk':
      return `read    snapshot ${effect.ref} from byte ${effect.offset} for ${effect.peer}`
    case 'DiscardSnapshots':
      return `discard snapshots ${effect.refs.join(' ')}${effect.after === null ? '' : ` after #${effect.after}`}`
    case 'ArmElectionTimer':
      return `${effect._tag} ${effect.generation}${effect.soon === true ? ' soon' : ''}`
    case 'ArmHeartbeat':
      return `${effect._tag} ${effect.generation}`
    case 'ScheduleFlush':
      return 'ScheduleFlush'
    case 'Ignored':
      return `ignored a message of ${effect.from}: ${effect.why}`
    case 'Appended':
      return `appended request ${effect.request} at ${effect.firstIndex} T${effect.term} ×${effect.count}`
    case 'ConfigurationAppended':
      return `configuration of request ${effect.request} at ${effect.index} T${effect.term}: ${printConfiguration(effect.configuration)}`
    case 'MembershipRefused':
      return `unchanged members, request ${effect.request}: ${membershipSentence(effect.refusal)}`
    case 'Refused':
      return `refused request ${effect.request} after ${effect.appended}: ${printRefusal(effect.refusal)}`
    case 'Unanswered':
      return `unanswered request ${effect.request}`
    case 'ReadConfirmed':
      return `confirmed read ${effect.request} from ${effect.index} on`
    case 'ReadRefused':
      return `refused read ${effect.request}: ${printRefusal(effect.refusal)}`
    case 'TransferStarted':
      return `transfer request ${effect.request} to ${effect.to}`
    case 'TransferRefused':
      return `refused transfer request ${effect.request}: ${printRefusal(effect.refusal)}`
    case 'TransferTimedOut':
      return `gave up transfer request ${effect.request} to ${effect.to}`
  }
}

const printRefusal = (refusal: Refusal | TransferRefusal): string => {
  switch (refusal._tag) {
    case 'NotLeader':
      return `NotLeader (leader ${refusal.leader ?? 'unknown'})`
    case 'Overloaded':
      return `Overloaded (${refusal.limit})`
    case 'LeadsAlready':
      return refusal._tag
    case 'Transferring':
    case 'NotVoter':
    case 'NoAnswer':
      return `${refusal._tag} (${refusal.to ?? 'any'})`
  }
}

/** An event in a few words. */
export const printEvent = (event: RaftEvent): string => {
  switch (event._tag) {
    case 'Received':
      return `> ${printMessage(event.message)}`
    case 'ElectionTimedOut':
    case 'HeartbeatDue':
      return `> ${event._tag} ${event.generation}`
    case 'Proposed':
      return `> Proposed request ${event.request} ×${event.commands.length}`
    case 'ReadRequested':
      return `> ReadRequested ${event.request}`
    case 'Paused':
      return `> Paused ${event.forMs}`
    case 'LagChanged':
      return `> LagChanged ${event.lagMs}`
    case 'HoldChanged':
      return `> HoldChanged ${event.isHeld ? 'held' : 'free'}`
    case 'MembershipRequested':
      return `> MembershipRequested request ${event.request} ${printChange(event.change)}`
    case 'TransferRequested':
      return `> TransferRequested request ${event.request} to ${event.to ?? 'any'}`
    case 'Persisted':
      return `> Persisted #${event.seq}`
    case 'Applied':
      return `> Applied ${event.index}`
    case 'SnapshotTaken':
      return `> SnapshotTaken ${event.index}, ${event.data.length} bytes`
    case 'ChunkStored':
      return `> ChunkStored snapshot ${event.ref} up to byte ${event.offset}`
    case 'SnapshotStored':
      return `> SnapshotStored ${event.ref}, ${event.size} bytes`
    case 'SnapshotRefused':
      return `> SnapshotRefused ${event.ref}`
    case 'ChunkRead':
      return `> ChunkRead snapshot ${event.ref} bytes ${event.offset}…${event.offset + event.data.length} for ${event.peer}`
    case 'RunHeard':
      return `> RunHeard run ${event.heard.run.number} of ${event.heard.id}, ${event.heard.run.written} writes${event.isArriving === true ? ', arriving' : ''}`
    case 'Ended':
    case 'Unreachable':
      return `> ${event._tag} ${event.peer}`
    case 'Started':
    case 'Flush':
      return `> ${event._tag}`
  }
}

/** A whole step: the event, its effects in order, and the new state. */
export const printStep = (event: RaftEvent, { server, effects }: Step): string =>
  [printEvent(event), ...effects.map((effect) => `  ${printEffect(effect)}`), `  ${printServer(server)}`].join('\n')
