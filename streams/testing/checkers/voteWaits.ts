import type { NodeId } from '../../../src/raft/ids.js'
import { voterSets } from '../../../src/raft/state/configuration.js'
import { leaderOf, type Server } from '../../../src/raft/state/server.js'
import type { Inspection } from '../../loop/run.js'

interface Vote {
  readonly castAt: number
  readonly write: number
  storedAt: number | null
  readonly answered: Set<NodeId>
}

/** The elections of one server since it last knew a leader. */
interface Elections {
  vote: Vote | null
  readonly stoodAt: Map<number, number>
  lateMs: number
  waitedUntil: number
}

/**
 * Derives from the steps how long a server with `tolerateSlowness` may wait for votes. It shares no code with
 * src/raft/slowVotes.ts, so that it notices a wait without evidence.
 */
export class VoteWaits {
  readonly #servers = new Map<NodeId, Elections>()

  /** Returns the last time, up to this step, at which its server was allowed to wait. */
  see(step: Inspection): number {
    const { at, event, before, after } = step
    const { id, settings } = after
    if (settings.tolerateSlowness !== true || !settings.preVote || event._tag === 'Started' || leaderOf(after) !== null) {
      this.#servers.delete(id)
      return -Infinity
    }
    const elections = this.#servers.get(id) ?? { vote: null, stoodAt: new Map<number, number>(), lateMs: 0, waitedUntil: -Infinity }
    this.#servers.set(id, elections)
    elections.waitedUntil = Math.max(elections.waitedUntil, Math.min(at, endOfWait(elections, before, at)))
    noteOwnVote(elections, step)
    noteAnswer(elections, step)
    return elections.waitedUntil
  }
}

const endOfWait = ({ vote, lateMs }: Elections, { id, role, votedFor, log, settings }: Server, at: number): number => {
  if (vote === null) return -Infinity
  const { min } = settings.electionTimeoutMs
  const evidenceMs = Math.max(lateMs, (vote.storedAt ?? at) - vote.castAt)
  if (evidenceMs <= min / 2) return -Infinity
  if (vote.storedAt === null) return vote.castAt + settings.diskStallMs
  if (votedFor !== id) return vote.storedAt + min
  const isOpen = voterSets(log.configuration).some((voters) => voters.some((voter) => voter !== id && !vote.answered.has(voter)))
  return role._tag === 'Candidate' && isOpen ? vote.storedAt + Math.min(2 * evidenceMs, settings.diskStallMs) + min : -Infinity
}

const noteOwnVote = (elections: Elections, { at, before, after: { id, currentTerm, votedFor, writeProgress } }: Inspection): void => {
  if (currentTerm !== before.currentTerm || votedFor !== before.votedFor) {
    elections.vote = votedFor === null ? null : { castAt: at, write: writeProgress.written, storedAt: null, answered: new Set() }
    if (votedFor === id) elections.stoodAt.set(currentTerm, at)
  } else if (elections.vote !== null && writeProgress.acknowledged >= elections.vote.write) elections.vote.storedAt ??= at
}

const noteAnswer = (elections: Elections, { at, event, after: { role, currentTerm, settings } }: Inspection): void => {
  if (event._tag !== 'Received' || event.message._tag !== 'RequestVoteReply') return
  const { from, term, voteGranted } = event.message
  if (term === currentTerm) elections.vote?.answered.add(from)
  const stoodAt = elections.stoodAt.get(term)
  if (!voteGranted || stoodAt === undefined || (term === currentTerm && role._tag === 'Candidate')) return
  elections.stoodAt.delete(term)
  const { lateMs } = elections
  elections.lateMs = Math.max(lateMs, Math.min(at - stoodAt, Math.max(2 * lateMs, settings.electionTimeoutMs.max)))
}
