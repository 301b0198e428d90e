import type { NodeId } from './ids.js'
import { awaitsVotes, noSlowVotes, type SlowVotes, type RaftStep, stepSlowVotes } from './slowVotes.js'
import { leaderOf, type Server } from './state/server.js'

/*
 * Not in the paper: a server may wait with an election, for one of two reasons. Either it knows no leader, and votes
 * are slow (slowVotes.ts). Or its leader has asked for a grace, because slow work is about to block that leader.
 */

/** Followers put off an election for the leader of `term`, for `ms` after they have learned of `marker`. */
export interface Grace {
  /** It keeps its identity until the leader renews the grace. */
  readonly marker: object
  readonly term: number
  readonly ms: number
}

/** The reasons that a server may have to wait. A restart forgets them. */
export interface ElectionWait {
  readonly votes: SlowVotes
  readonly graces: ReadonlyArray<Grace & { readonly since: number }>
}

export const noElectionWait: ElectionWait = { votes: noSlowVotes, graces: [] }

/** True while the server lets its election timeouts pass, and drops the pre-votes of others. */
export const waitsWithElection = (wait: ElectionWait, server: Server, now: number): boolean =>
  isInGrace(wait, server, now) || awaitsVotes(wait.votes, server, now)

/** A leader whose process has ended gets no grace. */
export const isInGrace = ({ graces }: ElectionWait, server: Server, now: number): boolean =>
  graces.some(({ term, since, ms }) => term === server.currentTerm && now < since + ms) &&
  leaderOf(server) !== null &&
  server.counters.leaderEndedAt === null

/** Each step of Raft may bring evidence of slow votes. */
export const afterStep = (wait: ElectionWait, step: RaftStep): ElectionWait => {
  const votes = stepSlowVotes(wait.votes, step)
  return votes === wait.votes ? wait : { ...wait, votes }
}

/** `graces` are all that the leader asks for at present. A known grace keeps its beginning, so it runs out. */
export const afterGraces = (wait: ElectionWait, graces: ReadonlyArray<Grace>, now: number): ElectionWait => ({
  ...wait,
  graces: graces.map((grace) => wait.graces.find(({ marker }) => marker === grace.marker) ?? { ...grace, since: now }),
})

/** A leader that asks for votes has stepped down, which ends its grace. */
export const afterPreVote = (wait: ElectionWait, from: NodeId, server: Server, now: number): ElectionWait =>
  from === leaderOf(server) && isInGrace(wait, server, now) ? { ...wait, graces: [] } : wait

/** The known graces have run out. They stay known, so that they do not begin again. */
export const withoutGraces = (wait: ElectionWait): ElectionWait => ({ ...wait, graces: wait.graces.map((grace) => ({ ...grace, ms: 0 })) })
