import type { Decision, Decisions } from '../decision.js'
import { logIndex, messageSeq, type NodeId } from '../ids.js'
import { isNamed } from '../state/configuration.js'
import { isCopy, type LastRun, lastRunOf } from '../state/runs.js'
import { type LeaderDraft, leaderOf, leads, type ServerDraft } from '../state/server.js'
import { hearLeader } from './shared.js'

/*
 * Not in the paper, where a message arrives all at once. On a thin link, heartbeats and answers wait for seconds behind
 * a long message. With `tolerateSlowness`, the bytes of that message show that its sender is alive.
 *
 * The bytes show nothing more, because they may have left in an older term. Reads and leases rest on `answered`, and
 * commits on `matchIndex`, and this rule moves neither. It can only put off an election.
 */

/** No request has this number. */
const unnumbered = messageSeq(0)

/** Bytes from `sender` have arrived. */
export const signOfLife = (server: ServerDraft, sender: LastRun, at: number): Decisions => {
  if (server.settings.tolerateSlowness !== true || !isBelieved(server, sender)) return []
  if (leads(server)) return followerLives(server, sender.id, at)
  // A server that has timed out learns its leader only at the end of the message, but that leader needs receipts.
  if (server.role._tag === 'PreCandidate') return [receipt(server, sender.id)]
  if (leaderOf(server) !== sender.id || server.counters.leaderEndedAt !== null) return []
  return [hearLeader(server, unnumbered, at), receipt(server, sender.id)]
}

/** False for another data directory than the member's, and for a copy of it (guards.ts). */
const isBelieved = (server: ServerDraft, { id, incarnation, run }: LastRun): boolean => {
  const last = lastRunOf(server.lastRuns, id, incarnation)
  return id !== server.id && isNamed(server.log.configuration, id, incarnation) && (last === null || !isCopy(run, last))
}

const followerLives = (leader: LeaderDraft, id: NodeId, at: number): Decisions => {
  const progress = leader.role.follower(id)
  if (progress !== undefined) leader.role = leader.role.withProgress(progress.with({ heardAt: at, silentHeartbeats: 0 }))
  return []
}

/** A receipt answers no request, and acknowledges no entry. */
const receipt = ({ id: from, currentTerm: term }: ServerDraft, to: NodeId): Decision => ({
  _tag: 'Send',
  after: null,
  message: { _tag: 'AppendEntriesReply', from, to, re: unnumbered, term, success: true, matchIndex: logIndex(0), conflict: null },
})
