import { absurd } from '../absurd.js'
import type { Decisions } from './decision.js'
import type { Effect } from './effect.js'
import type { RaftEvent } from './event.js'
import { type Incarnation, messageSeq, type WriteSeq } from './ids.js'
import type { Message } from './messages.js'
import { deriveDiscards, derivePersist, numberWaits } from './persistence.js'
import { applied, applyCommitted, isOfNextTerm, observeTerm } from './rules/allServers.js'
import { receiveAppendEntries } from './rules/appendEntries.js'
import { countOwnVote, receiveRequestVoteReply } from './rules/candidates.js'
import { advanceCommit } from './rules/commitment.js'
import { electionTimedOut, holdChanged, leaderEnded, standsAtStart } from './rules/electionTimeout.js'
import { forward, loseForwarded, receivePropose, receiveProposeReply } from './rules/forwarding.js'
import { guard } from './rules/guards.js'
import { chunkStored, receiveInstallSnapshot, snapshotRefused } from './rules/installSnapshot.js'
import { flush, heartbeatDue, propose } from './rules/leaders.js'
import { forwardedMayBeLost, isForwarding, watchForwarded } from './rules/lostForwards.js'
import { changeMembership, learnIncarnation, refuseMembership } from './rules/membership.js'
import { receivePreVote, receivePreVoteReply } from './rules/preVote.js'
import { receiveAppendEntriesReply, unreachable } from './rules/replication.js'
import { receiveReadIndexReply } from './rules/followerReads.js'
import { receiveReadIndex } from './rules/leaderReads.js'
import { paused } from './rules/leases.js'
import { hasReads, readRequested, readsAfter, refuseLostReads } from './rules/reads.js'
import { receiveRequestVote } from './rules/requestVote.js'
import { chunkRead, receiveInstallSnapshotReply } from './rules/sendSnapshot.js'
import { armElectionTimer, armSoon, hearLeader } from './rules/shared.js'
import { signOfLife } from './rules/signOfLife.js'
import { snapshotStored, snapshotTaken } from './rules/takeSnapshot.js'
import { receiveTimeoutNow } from './rules/timeoutNow.js'
import { handOver, requestTransfer, targetEnded } from './rules/transfer.js'
import { isSameFollower } from './state/role.js'
import { type Run, withRun } from './state/runs.js'
import { draftOf, isUnchanged, leads, type Server, type ServerDraft } from './state/server.js'
import { isOfOlderRelease } from './state/version.js'
import { excuseFollowers } from './rules/checkQuorum.js'

/** The result of one event: the next state of the server, and the effects to perform. */
export interface Step {
  readonly server: Server
  readonly effects: ReadonlyArray<Effect>
}

/**
 * The rules of Raft: one event in, the next state and its effects out. `at` is the time of the event, in whole
 * milliseconds of the server's monotonic clock. It is deterministic, and reads no clock, no randomness and no network.
 * A part that an event leaves unchanged stays identical (`===`). The waits for slow disks and slow reducers stand
 * beside this function: they restart the election timer, and drop pre-votes before they get here.
 *
 * @example
 * const log = logFrom({ index: logIndex(0), term: term(0), configuration: votersOnly([nodeId('n1')]) })
 * const server = restart(nodeId('n1'), defaultSettings, fresh(log))
 * step(server, { _tag: 'Started' }, 0).effects // [{ _tag: 'ArmElectionTimer', generation: 1 }]
 */
export const step = (server: Server, event: RaftEvent, at: number): Step => {
  const draft = draftOf(server)
  const effects = recipe(server, draft, event, at)
  return { server: isUnchanged(server, draft) ? server : draft, effects }
}

/**
 * Runs the rules for one event: they write to the draft of `server`, and return the effects. `step` passes a plain copy
 * as the draft, and `immerStep` passes a draft of immer.
 */
export const recipe = (server: Server, draft: ServerDraft, event: RaftEvent, at: number): ReadonlyArray<Effect> => {
  const decided = decide(draft, event, at)
  if (draft.role !== server.role && isSameFollower(draft.role, server.role)) draft.role = server.role
  // The states before and after are compared to find what must be persisted, so no rule can forget it.
  const persist = derivePersist(server, draft, at)
  const lost = draft.role === server.role ? none : lostWithLeader(server, draft)
  const numbered = numberWaits(lost.length === 0 ? decided : [...decided, ...lost], draft)
  const discards = deriveDiscards(server, draft)
  const written = persist === null ? numbered : [persist, ...numbered]
  return discards === null ? written : [...written, discards]
}

const none: Decisions = []

type Received = Extract<RaftEvent, { readonly _tag: 'Received' }>

/** Ends what waits for an answer of a leader that was lost. */
const lostWithLeader = (server: Server, draft: ServerDraft): Decisions => {
  const proposals = loseForwarded(server, draft)
  const reads = refuseLostReads(server, draft)
  return proposals.length === 0 ? reads : [...reads, ...proposals]
}

/** Picks the rule for an event. Only a server that leads reaches the rules for leaders. */
const decide = (server: ServerDraft, event: RaftEvent, at: number): Decisions => {
  switch (event._tag) {
    case 'Started':
      return started(server, at)
    case 'ElectionTimedOut':
      return leads(server) ? none : electionTimedOut(server, event.generation, at)
    case 'HeartbeatDue':
      return leads(server) ? heartbeatDue(server, event.generation, at) : none
    case 'Received':
      return receive(server, event, at)
    case 'Proposed':
      return leads(server) ? propose(server, event.request, event.commands) : forward(server, event, at)
    case 'ReadRequested':
      return readRequested(server, event.request, at)
    case 'Paused':
      if (event.isAnnounced === true && leads(server)) excuseFollowers(server, at)
      return paused(server, event.isAnnounced === true)
    case 'LagChanged':
      return allowFor(server, event.lagMs)
    case 'HoldChanged':
      return holdChanged(server, event.isHeld)
    case 'MembershipRequested':
      return leads(server) ? changeMembership(server, event.request, event.change, at) : refuseMembership(server, event.request)
    case 'TransferRequested':
      return requestTransfer(server, event.request, event.to, at)
    case 'Flush':
      return leads(server) ? flush(server, at) : none
    case 'Persisted':
      return persisted(server, event.seq, at)
    case 'Applied':
      return applied(server, event.index)
    case 'SnapshotTaken':
      return snapshotTaken(server, event.index, event.data)
    case 'ChunkStored':
      return chunkStored(server, event.ref, event.offset)
    case 'SnapshotStored':
      return snapshotStored(server, event.ref, event.size)
    case 'SnapshotRefused':
      return snapshotRefused(server, event.ref)
    case 'ChunkRead':
      return leads(server) ? chunkRead(server, event, at) : none
    case 'RunHeard':
      if (isOfOlderRelease(event.heard.run)) return none
      server.lastRuns = withRun(server.lastRuns, server.log.configuration, event.heard)
      return event.isArriving === true ? signOfLife(server, event.heard, at) : none
    case 'Ended':
      return leads(server) ? targetEnded(server, event.peer) : leaderEnded(server, event, at)
    case 'Unreachable':
      return leads(server) ? unreachable(server, event.peer) : forwardedMayBeLost(server, event.peer, at)
    default:
      return absurd(event)
  }
}

/**
 * With leases, a start counts as hearing the leader. The server may have given a lease and forgotten it, and must not
 * elect another leader before that has ended.
 */
const started = (server: ServerDraft, at: number): Decisions => {
  if (standsAtStart(server)) return [armSoon(server), ...applyCommitted(server)]
  const armed = server.settings.leases === null ? armElectionTimer(server) : hearLeader(server, messageSeq(0), at)
  return [armed, ...applyCommitted(server)]
}

const allowFor = (server: ServerDraft, lagMs: number): Decisions => {
  server.lagMs = lagMs > 0 ? lagMs : undefined
  return none
}

const persisted = (server: ServerDraft, seq: WriteSeq, at: number): Decisions => {
  const durable = server.writeProgress.acknowledge(seq)
  if (durable === server.writeProgress) return none
  server.writeProgress = durable
  if (leads(server)) return advanceCommit(server)
  const counted = countOwnVote(server, at)
  return counted.length === 0 ? applyCommitted(server) : [...counted, ...applyCommitted(server)]
}

/**
 * First the guards, then the term rule, then the rule for the message. So that rule can rely on this: the message's
 * term is not newer than the server's own, except in a pre-vote, which only proposes a term.
 */
const receive = (server: ServerDraft, { message, incarnation = null, run = null }: Received, at: number): Decisions => {
  if (message.to !== server.id || message.from === server.id) return none
  const guarded = guard(server, message, incarnation, run, at)
  if (guarded !== null) return guarded
  if (run !== null && incarnation !== null)
    server.lastRuns = withRun(server.lastRuns, server.log.configuration, { id: message.from, incarnation, run })
  const converted = isOfNextTerm(message) ? none : observeTerm(server, message.term)
  if (leads(server) && 're' in message) learnIncarnation(server, message.from, incarnation, at)
  const handled = handle(server, message, incarnation, run, at)
  const answered = hasReads(server) ? readsAfter(server, message, handled, at) : handled
  const watched = isForwarding(server) ? [...answered, ...watchForwarded(server, message, at)] : answered
  return converted.length === 0 ? watched : [...converted, ...watched]
}

const handle = (server: ServerDraft, message: Message, incarnation: Incarnation | null, run: Run | null, at: number): Decisions => {
  switch (message._tag) {
    case 'RequestVote':
      return receiveRequestVote(server, message)
    case 'RequestVoteReply':
      return receiveRequestVoteReply(server, message, incarnation, run, at)
    case 'PreVote':
      return receivePreVote(server, message, incarnation, at)
    case 'PreVoteReply':
      return receivePreVoteReply(server, message, incarnation, at)
    case 'AppendEntries':
      return receiveAppendEntries(server, message, at)
    case 'AppendEntriesReply':
      return leads(server) ? handOver(server, receiveAppendEntriesReply(server, message, at)) : none
    case 'InstallSnapshot':
      return receiveInstallSnapshot(server, message, at)
    case 'InstallSnapshotReply':
      return leads(server) ? handOver(server, receiveInstallSnapshotReply(server, message, at)) : none
    case 'TimeoutNow':
      return receiveTimeoutNow(server, message, at)
    case 'ReadIndex':
      return receiveReadIndex(server, message, incarnation)
    case 'ReadIndexReply':
      return receiveReadIndexReply(server, message)
    case 'Propose':
      return receivePropose(server, message)
    case 'ProposeReply':
      return receiveProposeReply(server, message, at)
    case 'Ask':
    case 'Answer':
      return none // They are for the protocols beside Raft (beside/messages.ts).
    default:
      return absurd(message)
  }
}
