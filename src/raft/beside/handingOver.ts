import { absurd } from '../../absurd.js'
import type { Condition } from '../conditions.js'
import { type Attempts, causesAmong, decideHandOver, noAttempts, type Situation, withAttempt } from '../handOver.js'
import type { NodeId } from '../ids.js'
import { hearsLeader } from '../rules/checkQuorum.js'
import { leaderOf, leads, type Server } from '../state/server.js'

/** `since` is the time since which this server leads and is unwell. */
export type HandOverPhase =
  /** This server is well, or does not lead. */
  | { readonly _tag: 'Resting' }
  /** It looks for a successor after each turn. `mustStay`: no voter would lead better. */
  | { readonly _tag: 'Seeking'; readonly since: number; readonly mustStay: boolean }
  /** The transfer runs for as long as this phase lasts. */
  | { readonly _tag: 'Transferring'; readonly since: number; readonly to: NodeId; readonly isUrgent: boolean }

export interface HandOverState {
  readonly phase: HandOverPhase
  /** A server counts as `Following` until it seeks votes, even if the terms of other candidates pass in between. */
  readonly standing: 'Leading' | 'Following' | 'Neither'
  readonly causes: ReadonlyArray<Condition>
  readonly attempts: Attempts
}

export type HandOverEvent =
  | { readonly _tag: 'Conditions'; readonly conditions: ReadonlyArray<Condition> }
  /** The server may have another role or leader. */
  | { readonly _tag: 'Moved'; readonly server: Server }
  /** A turn has ended in which Raft took a step. */
  | { readonly _tag: 'TurnEnded'; readonly server: Server }
  /** With any outcome. */
  | { readonly _tag: 'TransferEnded' }

export const noHandOver: HandOverState = { phase: { _tag: 'Resting' }, standing: 'Neither', causes: [], attempts: noAttempts }

/** Says when an unwell leader hands over. `decideHandOver` chooses the successor. */
export const stepHandOver = (
  state: HandOverState,
  event: HandOverEvent,
  { fitnessOf, now }: Pick<Situation, 'fitnessOf' | 'now'>,
): HandOverState => {
  const { phase } = state
  switch (event._tag) {
    case 'Conditions':
      return withPhase({ ...state, causes: causesAmong(event.conditions) }, now)
    case 'Moved': {
      // A failover must not wait for a pause. `decideHandOver` covers a successor that was never heard as the leader.
      const attempts = state.standing === 'Following' && hasLostLeader(event.server, now) ? noAttempts : state.attempts
      return withPhase({ ...state, attempts, standing: standingOf(event.server, state) }, now)
    }
    case 'TurnEnded': {
      if (phase._tag !== 'Seeking') return state
      const { since } = phase
      const decision = decideHandOver({ ...state, server: event.server, fitnessOf, since, now })
      return decision._tag === 'HandOver'
        ? { ...state, phase: { ...decision, _tag: 'Transferring', since } }
        : { ...state, phase: { ...phase, mustStay: decision._tag === 'Stay' } }
    }
    case 'TransferEnded':
      return afterTransfer(state, now)
    default:
      return absurd(event)
  }
}

/** A server seeks a successor exactly while it leads and is unwell. */
const withPhase = (state: HandOverState, now: number): HandOverState => {
  if (state.standing !== 'Leading' || state.causes.length === 0) return { ...afterTransfer(state, now), phase: noHandOver.phase }
  return state.phase._tag === 'Resting' ? { ...state, phase: { _tag: 'Seeking', since: now, mustStay: false } } : state
}

const afterTransfer = (state: HandOverState, now: number): HandOverState => {
  if (state.phase._tag !== 'Transferring') return state
  const { since, to } = state.phase
  return { ...state, attempts: withAttempt(state.attempts, to, now), phase: { _tag: 'Seeking', since, mustStay: false } }
}

const standingOf = (server: Server, { standing }: HandOverState): HandOverState['standing'] => {
  if (leads(server)) return 'Leading'
  return server.role._tag === 'Follower' && (leaderOf(server) !== null || standing === 'Following') ? 'Following' : 'Neither'
}

/** A candidate that still hears its leader has not lost it: that leader has handed back. */
const hasLostLeader = (server: Server, now: number): boolean =>
  server.role._tag === 'PreCandidate' || (server.role._tag === 'Candidate' && !hearsLeader(server, now))
