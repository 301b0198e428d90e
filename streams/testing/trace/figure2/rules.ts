import type { TraceEventOf, TraceLine, TraceMessage } from '../line.js'
import { mayHold, persisted, remembers } from './disk.js'
import { configurationAt, diskNameOf, isAnonymous, lastIndex, membersOf, namingEntry } from './log.js'
import { electionTimedOut, isElected, leaderEnded, preVoted, timeoutNow } from './elections.js'
import { type Done, done, keyOf, type Model, type ModelServer, type ThesisSettings } from './model.js'
import { learnDisk, membershipRequested } from './membership.js'
import { must, Unexplained } from './must.js'
import { isOfScan, propose } from './forwarding.js'
import { isWanted, preVote } from './preVote.js'
import { opened, readRequested } from './reads.js'
import { appendEntries, appendEntriesReply, requestVote, requestVoteReply } from './rpcs.js'
import { isOfCopy, learnRun } from './runs.js'
import {
  chunkRead,
  chunkStored,
  installSnapshot,
  installSnapshotReply,
  snapshotRefused,
  snapshotStored,
  snapshotTaken,
} from './snapshots.js'
import { signOfLife } from './signOfLife.js'
import { heartbeatDue, isOfNextTerm, stuck } from './thesis.js'
import { isOfOlderRelease, versionsRaised } from './versions.js'

/* "Rules for Servers" (Figure 2), applied to the event of a line. A rule changes the model and returns what it did. */

export const happen = (model: Model, server: ModelServer, line: TraceLine): Done => {
  const { event } = line
  switch (event._tag) {
    case 'Resumed':
      throw new Unexplained('its recording begins in the middle of its run, so what it wrote before is unknown')
    case 'Started':
      return done(['Restart'])
    case 'ElectionTimedOut':
      return electionTimedOut(server, line)
    case 'Received':
      return received(model, server, line, event)
    case 'Proposed':
      return proposed(server, line, event)
    case 'ReadRequested':
      return readRequested(model, server, line, event)
    case 'MembershipRequested':
      return membershipRequested(server, line, event)
    case 'Persisted':
      return written(model, server, event.seq, line)
    case 'Applied':
      server.lastApplied = Math.max(server.lastApplied, line.after.lastApplied)
      return done()
    case 'SnapshotTaken':
      return snapshotTaken(server, line, event)
    case 'ChunkStored':
      return chunkStored(server, line, event)
    case 'SnapshotStored':
      return snapshotStored(server, line, event)
    case 'SnapshotRefused':
      return snapshotRefused(server, event)
    case 'ChunkRead':
      return chunkRead(server, line)
    case 'HeartbeatDue':
      heartbeatDue(server, line)
      return versionsRaised(server, line)
    case 'Flush':
      return versionsRaised(server, line)
    case 'Ended':
      return leaderEnded(server, line, event)
    case 'LagChanged':
      server.lagMs = event.lagMs
      return done()
    case 'HoldChanged':
      server.isHeld = event.isHeld
      return done()
    case 'Paused':
      if (event.isAnnounced === true) server.heardAt = new Map([...server.heardAt.keys()].map((id) => [id, line.at]))
      return done()
    case 'TransferRequested':
    case 'Unreachable':
      return done()
    case 'RunHeard': {
      const { id, incarnation, run } = event.heard
      if (isOfOlderRelease(run) || isOfCopy(server, id, incarnation, run)) return done()
      learnRun(server, id, incarnation, run)
      return event.isArriving === true ? signOfLife(server, id, incarnation, line) : done()
    }
  }
}

/**
 * "When servers start up, they begin as followers" (§5.2), with the state on their disk. A server that ran before has
 * crashed.
 */
export const restarted = (model: Model, id: string, { recovered, settings }: TraceEventOf<'Started'>, at: number): ModelServer => {
  const former = model.servers.get(id)
  const { incarnation = null, lastRuns = [] } = recovered
  // A server with the same name and another disk is another server.
  const isSameDisk = former !== undefined && former.incarnation === incarnation
  must(!isSameDisk || mayHold(former.disk, recovered), 'it starts with something else than what its disk held')
  const { currentTerm, votedFor, base, entries, snapshot } = recovered
  const log = { baseIndex: base.index, baseTerm: base.term, baseConfiguration: base.configuration, entries }
  return {
    id,
    incarnation,
    currentTerm,
    votedFor,
    log,
    commitIndex: recovered.commitIndex,
    // The state machine begins again, with the snapshot if there is one.
    applyingIndex: snapshot === null ? base.index : 0,
    lastApplied: snapshot === null ? base.index : 0,
    role: 'Follower',
    isAskedToStand: false,
    votes: new Map(),
    matchIndex: new Map(),
    disks: new Map(),
    lastRuns: new Map(lastRuns.map(({ id, incarnation: disk, run }) => [id, { disk, run }])),
    preVotes: null,
    // With leases a start counts as hearing the leader (thesis §6.4.1).
    heardLeaderAt: (settings['leases'] ?? null) === null ? null : at,
    heardLeader: null,
    leaderEndedAt: null,
    heardAt: new Map(),
    settings: thesisSettings(settings),
    disk: { currentTerm, votedFor, log, written: 0, pending: [] },
    storing: new Map(),
    waiting: [],
    reads: new Map(),
  }
}

/** "If command received from client: append entry to local log". The server appends as many as fit. */
const proposed = (server: ModelServer, { after }: TraceLine, { commands }: TraceEventOf<'Proposed'>): Done => {
  const taken = after.last.index - lastIndex(server.log)
  if (taken === 0) return done()
  must(server.role === 'Leader', 'only a leader appends what clients propose')
  must(taken > 0 && taken <= commands.length, `of ${commands.length} commands it appends ${taken}`)
  const entries = commands.slice(0, taken).map((command) => ({ term: server.currentTerm, kind: 'command', command }) as const)
  return done(['ClientRequest'], { _tag: 'Entries', from: lastIndex(server.log) + 1, entries })
}

/** A write is done: the messages that waited for it leave, and a candidate's own vote counts. */
const written = (model: Model, server: ModelServer, seq: number, line: TraceLine): Done => {
  if (seq > server.disk.written) return done()
  server.disk = persisted(server.disk, seq)
  for (const { message, after } of server.waiting) if (after <= seq) model.sent.add(keyOf(message))
  server.waiting = server.waiting.filter(({ after }) => after > seq)
  const voted = server.role === 'Candidate' && remembers(server.disk, server.currentTerm, server.id)
  return voted ? counted(server, server.id, server.incarnation, line) : done()
}

/**
 * Such a message has no effect, except that a server without a leader raises its term part of the way to an absurd one.
 */
const followed = (server: ModelServer, { after }: TraceLine): Done => {
  if (after.currentTerm === maxCredibleTerm(server)) followIn(server, after.currentTerm)
  return done()
}

/** A restore may take any term up to 2⁴⁷ from its clock. */
const maxCredibleTerm = ({ currentTerm, settings }: ModelServer): number =>
  Math.max(currentTerm, settings.drawsTerms ? 2 ** 47 : 0) + 2 ** 32

const followIn = (server: ModelServer, term: number): void => {
  server.currentTerm = term
  server.votedFor = null
  server.role = 'Follower'
  server.heardLeader = null
  server.preVotes = null
}

/**
 * Not in the paper (docs/inside/divergences.md): a server ignores answers and forwarded proposals if the configuration
 * names another disk for their sender, and any message with an absurd term.
 */
const isBelieved = (server: ModelServer, message: TraceMessage, incarnation: string | null): boolean => {
  const isOfMembers = 're' in message || message._tag === 'Propose'
  const isOfOtherDisk = isOfMembers && ![null, incarnation].includes(diskNameOf(server.log, message.from))
  return !isOfOtherDisk && message.term <= maxCredibleTerm(server)
}

const received = (model: Model, server: ModelServer, line: TraceLine, event: TraceEventOf<'Received'>): Done => {
  const { message } = event
  const incarnation = event.incarnation ?? null
  must(model.sent.has(keyOf(message)) || isOfScan(model, message), `no server has sent this ${message._tag}`)
  if (message.to !== server.id || message.from === server.id) return done()
  const run = event.run ?? null
  if (isOfOlderRelease(run) || isOfCopy(server, message.from, incarnation, run)) return done()
  if (!isBelieved(server, message, incarnation)) return followed(server, line)
  const refusal = stuck(server, message, line)
  if (refusal !== null) return refusal
  learnRun(server, message.from, incarnation, run)
  // "If RPC request or response contains term T > currentTerm: set currentTerm = T, convert to follower (§5.1)."
  const newer = message.term > server.currentTerm && !isOfNextTerm(message)
  if (newer) followIn(server, message.term)
  if ('re' in message) learnDisk(server, message.from, incarnation)
  const { actions, change, reply } = handled(model, server, message, incarnation, line)
  return done(newer ? ['UpdateTerm', ...actions] : actions, change, reply)
}

const handled = (model: Model, server: ModelServer, message: TraceMessage, incarnation: string | null, line: TraceLine): Done => {
  switch (message._tag) {
    case 'RequestVote':
      return requestVote(server, message, line)
    case 'PreVote':
      return preVote(server, message, incarnation, line)
    case 'PreVoteReply': {
      if (message.term < server.currentTerm) return done(['DropStaleResponse'])
      return isWanted(server, message) ? preVoted(server, message.from, incarnation, line) : done()
    }
    case 'AppendEntries':
      return appendEntries(server, message, line)
    case 'AppendEntriesReply':
      return appendEntriesReply(server, message, line)
    case 'InstallSnapshot':
      return installSnapshot(server, message, line)
    case 'InstallSnapshotReply':
      return installSnapshotReply(server, message, line)
    case 'ReadIndex':
      return opened(server, line)
    case 'ReadIndexReply':
      return done()
    case 'TimeoutNow':
      return timeoutNow(model, server, message, line)
    case 'Propose':
      return propose(model, server, message, line)
    case 'ProposeReply':
      return done()
    case 'RequestVoteReply': {
      const said = requestVoteReply(server, message)
      if (!said.granted) return done(said.actions)
      const known = line.event._tag === 'Received' ? line.event.run?.version : undefined
      server.votersVersion = Math.min(server.votersVersion ?? Infinity, known ?? Infinity)
      const { actions, change } = counted(server, message.from, incarnation, line)
      return done([...said.actions, ...actions], change)
    }
  }
}

/**
 * "If votes received from majority of servers: become leader." It may open its term with a no-op (§8). The first leader
 * of a cluster whose disks have names needs all votes, and opens its term with these names
 * (docs/inside/divergences.md).
 */
const counted = (server: ModelServer, voter: string, disk: string | null, { after, at }: TraceLine): Done => {
  const { currentTerm, incarnation, log } = server
  const isFirst = incarnation !== null && isAnonymous(log)
  if (server.votes.has(voter) || (isFirst && disk === null)) return done()
  server.votes = new Map([...server.votes, [voter, disk]])
  const { votes } = server
  if (!isElected(server, votes)) return done()
  server.role = 'Leader'
  server.matchIndex = new Map()
  server.disks = new Map()
  server.heardAt = new Map(membersOf(configurationAt(log, lastIndex(log))).map((member) => [member.id, at]))
  const opens = isFirst || after.last.index === lastIndex(log) + 1
  const opening = isFirst
    ? namingEntry(log, currentTerm, votes, server.votersVersion)
    : ({ term: currentTerm, kind: 'noop', command: '' } as const)
  return done(['BecomeLeader'], opens ? { _tag: 'Entries', from: lastIndex(log) + 1, entries: [opening] } : null)
}

/* The settings of a server, as its first line has them. */

type Setting = TraceEventOf<'Started'>['settings'][string]

const isSpan = (setting: Setting | undefined): setting is ThesisSpan => typeof setting === 'object' && setting !== null && 'min' in setting
type ThesisSpan = Pick<ThesisSettings, 'min' | 'max'>

const thesisSettings = ({
  preVote,
  checkQuorum,
  leases,
  electionTimeoutMs,
  diskStallMs,
  stateMachineVersion,
  holdsVersion,
  oneWayCommits,
  tolerateSlowness,
  drawsTerms,
}: TraceEventOf<'Started'>['settings']): ThesisSettings => ({
  preVote: preVote === true,
  checkQuorum: checkQuorum === true,
  leases: (leases ?? null) !== null,
  diskStallMs: typeof diskStallMs === 'number' ? diskStallMs : Number.POSITIVE_INFINITY,
  stateMachineVersion: typeof stateMachineVersion === 'number' ? stateMachineVersion : 1,
  holdsVersion: holdsVersion === true,
  oneWayCommits: oneWayCommits === true,
  tolerateSlowness: tolerateSlowness === true,
  drawsTerms: drawsTerms === true,
  ...(isSpan(electionTimeoutMs) ? electionTimeoutMs : { min: 0, max: 0 }),
})
