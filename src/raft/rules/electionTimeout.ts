import type { Decisions } from '../decision.js'
import type { RaftEvent } from '../event.js'
import { maxTerm, type NodeId } from '../ids.js'
import { Follower } from '../state/role.js'
import { leaderOf, type ServerDraft } from '../state/server.js'
import { standForElection } from './candidates.js'
import { isElectable } from './membership.js'
import { refusedLeader } from './otherHistory.js'
import { askForPreVotes, withdrawQuestion } from './preVote.js'
import { armElectionTimer, armSoon } from './shared.js'
import { isDiskStalled } from './stalledDisk.js'
import { rivals } from './votes.js'

/** "If election timeout elapses: start new election", for followers and candidates (§5.2). */
export const electionTimedOut = (server: ServerDraft, generation: number, at: number): Decisions => {
  if (generation !== server.counters.electionTimer) return []
  if (!mayStand(server, at)) {
    forgetLeader(server)
    return [armElectionTimer(server)]
  }
  return server.settings.preVote || server.role._tag === 'PreCandidate' ? askForPreVotes(server, at) : standForElection(server, at)
}

/**
 * Not in the paper: the only voter has no leader to wait for, so it may stand as soon as it has started. A leader that
 * is removing itself may still have a lease from it, until that change is committed.
 */
export const standsAtStart = (server: ServerDraft): boolean => {
  const { settings, log, commitIndex } = server
  const mayHaveGivenLease = settings.leases !== null && log.configurationIndex > commitIndex
  return settings.standsAtOnce === true && isElectable(server) && rivals(server).length === 0 && !mayHaveGivenLease
}

/** Not in the paper: the only voter may have to wait for its founding, or for its peers (autopilot/hold.ts). */
export const holdChanged = (server: ServerDraft, isHeld: boolean): Decisions => {
  server.isHeld = isHeld || undefined
  return !isHeld && leaderOf(server) === null && standsAtStart(server) ? [armSoon(server)] : []
}

/**
 * Not in the paper: an election timeout only guesses that the leader has crashed, and here the network knows it
 * (docs/inside/design.md). So the server asks at once, unless another one asks first.
 */
export const leaderEnded = (
  server: ServerDraft,
  { peer, waits }: Extract<RaftEvent, { readonly _tag: 'Ended' }>,
  at: number,
): Decisions => {
  if (!waitsFor(server, peer) || !server.settings.preVote) return []
  server.counters = server.counters.with({ leaderEndedAt: at })
  withdrawQuestion(server)
  if (!mayStand(server, at)) return []
  return waits === true ? [armSoon(server)] : askForPreVotes(server, at)
}

/**
 * A follower waits for its leader. In a term without one, it waits for the candidate that got its vote. If it has only
 * heard of that term, any voter may be the candidate.
 */
const waitsFor = (server: ServerDraft, peer: NodeId): boolean => {
  const { role, votedFor } = server
  if (role._tag !== 'Follower') return false
  const awaited = role.leader ?? votedFor
  return awaited === null ? rivals(server).includes(peer) : awaited === peer
}

/** The leader is silent. So a server that cannot stand stops waiting for its answers too. */
const forgetLeader = (server: ServerDraft): void => {
  const { role } = server
  if (role._tag === 'Follower' && role.leader !== null) server.role = new Follower(null)
}

/**
 * A server without a vote waits for a leader to add it (§6). In the last term that disk and wire can hold, no server
 * can stand. With a hanging disk, the server's own vote would come too late.
 */
export const mayStand = (server: ServerDraft, at: number): boolean =>
  isElectable(server) && server.currentTerm < maxTerm && !isDiskStalled(server, at) && server.isHeld !== true && !wouldFork(server)

/** True for an only voter that has refused a leader. No vote would keep it from serving beside that one. */
const wouldFork = (server: ServerDraft): boolean =>
  server.settings.drawsTerms === true && refusedLeader(server) !== null && rivals(server).length === 0
