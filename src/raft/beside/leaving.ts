import { absurd } from '../../absurd.js'
import type { Transition } from '../../transition.js'
import type { RaftEvent } from '../event.js'
import { keepsVote, losesVoteBy, targetOf } from '../foresight.js'
import type { LogIndex, MessageSeq, NodeId, Term } from '../ids.js'
import { timeoutsOf } from '../lag.js'
import type { Notice } from '../notices.js'
import { voterSets } from '../state/configuration.js'
import { leads, type Server } from '../state/server.js'
import { areFollowersDrained } from '../successors.js'
import { isOverdue, type Moment } from '../waits.js'
import { type PureProtocol, type Tell, tell } from './protocol.js'

/*
 * A follower forwards proposals without a session, so it cannot repeat them at the next leader. A leader that plans to
 * leave therefore *drains* first: it tells the followers to hold their proposals (holding.ts), and waits for those in
 * flight, for at most an election timeout. So it leaves at a moment that hides no outcome.
 *
 *   asked      --a-a-a-a--------     a purpose asks until it may proceed
 *   forwarded  ppp-p--------pp--     the hold ends with the term, or when a transfer has failed
 *   phase      --D-----A---|----     D: Draining, A: Acting
 */

/** Why a leader leaves. Each request is an object of its own, by which the step knows it again. */
export type Purpose =
  | { readonly _tag: 'Transfer'; readonly to: NodeId | null }
  /** A leader steps down when its own removal or demotion is committed (§6). */
  | { readonly _tag: 'Resign'; readonly change: RaftEvent }
  | { readonly _tag: 'Close' }

export type LeavingState =
  | { readonly _tag: 'Staying' }
  | Draining
  /** Raft has the request. */
  | { readonly _tag: 'Acting'; readonly term: Term; readonly purpose: Purpose }

interface Draining {
  readonly _tag: 'Draining'
  readonly term: Term
  readonly purpose: Purpose
  readonly since: number
  /** The voter that a transfer would choose. */
  readonly target: NodeId | null
  /** A commit notice may get no answer. So the followers know this index once they have answered a later request. */
  readonly awaited: { readonly commitIndex: LogIndex; readonly after: MessageSeq }
}

/** `Asked` gets a `LeavingAnswer`. A purpose may be `Begun` without one, as in a test whose time stands still. */
export interface LeavingEvent {
  readonly _tag: 'Asked' | 'Begun' | 'TransferEnded'
  readonly purpose: Purpose
}

export type LeavingAnswer = { readonly _tag: 'Wait' | 'Proceed' } | { readonly _tag: 'Transferring'; readonly to: NodeId }

type LeavingTransition = Transition<LeavingState, Tell | LeavingAnswer>

const staying: LeavingState = { _tag: 'Staying' }
const wait: LeavingAnswer = { _tag: 'Wait' }
export const proceed: LeavingAnswer = { _tag: 'Proceed' }

/** Draining and handing over take an election timeout each, and Raft notices the end of the second at a heartbeat. */
const timeoutsOfPause = 3

const stepLeaving = (state: LeavingState, { _tag, purpose }: LeavingEvent, moment: Moment): LeavingTransition => {
  const isOwn = state._tag !== 'Staying' && state.purpose === purpose
  const present = inThisLead(state, moment.server)
  switch (_tag) {
    case 'Asked':
      return isOwn && present._tag === 'Draining' ? drain(present, moment) : admit(state, purpose, moment)
    case 'Begun':
      return [isOwn ? { _tag: 'Acting', term: state.term, purpose } : state, []]
    case 'TransferEnded':
      if (!isOwn) return [state, []]
      return [staying, present === staying ? [] : tellFollowers(moment.server, { _tag: 'Pause', ms: 0 })]
    default:
      return absurd(_tag)
  }
}

export const leavingProtocol: PureProtocol<LeavingState, LeavingEvent, LeavingAnswer> = { owns: [], initial: staying, step: stepLeaving }

/** A plan counts only in the term in which it was made. */
const inThisLead = (state: LeavingState, server: Server): LeavingState =>
  state._tag !== 'Staying' && state.term === server.currentTerm && leads(server) ? state : staying

/** One purpose has the leader at a time. A close gives way, because its transfer would exclude the others. */
const admit = (state: LeavingState, purpose: Purpose, moment: Moment): LeavingTransition => {
  const { server, now } = moment
  const target = purpose._tag === 'Transfer' ? targetOf(server, purpose.to, now) : null
  if (target === null && !leavesForGood(purpose, moment)) return [state, [proceed]]
  const first = inThisLead(state, server)
  if (first._tag === 'Staying' || first.purpose._tag === 'Close') return begin(purpose, target, moment)
  // The followers hold their proposals already, so Raft can judge the request.
  if (first._tag === 'Acting') return [state, [purpose._tag === 'Close' ? wait : proceed]]
  return [state, [target !== null && first.target !== null ? { _tag: 'Transferring', to: first.target } : wait]]
}

/** False if Raft would refuse. Only a new term ends the hold, so a sole voter, who cannot hand over, begins none. */
const leavesForGood = (purpose: Purpose, { server, now }: Moment): boolean => {
  if (purpose._tag !== 'Resign') return purpose._tag === 'Close' && leads(server)
  const hasOtherVoter = voterSets(server.log.configuration).some((voters) => voters.some((id) => id !== server.id))
  return hasOtherVoter && losesVoteBy(server, purpose.change, now)
}

const begin = (purpose: Purpose, target: NodeId | null, moment: Moment): LeavingTransition => {
  const { server, now } = moment
  const notice: Notice = target === null ? { _tag: 'LeaderClosing' } : { _tag: 'Pause', ms: timeoutsOfPause * timeoutsOf(server).max }
  const draining: Draining = { _tag: 'Draining', term: server.currentTerm, purpose, since: now, target, awaited: awaitedAt(server) }
  const [next, answers] = drain(draining, moment)
  return [next, [...tellFollowers(server, notice), ...answers]]
}

const awaitedAt = ({ commitIndex, counters }: Server): Draining['awaited'] => ({ commitIndex, after: counters.messages })

const drain = (state: Draining, moment: Moment): LeavingTransition => {
  const { server } = moment
  const { commitIndex, log, settings } = server
  const awaited = state.awaited.commitIndex === commitIndex ? state.awaited : awaitedAt(server)
  const isDrained = commitIndex === log.lastIndex && (!settings.forwardProposals || areFollowersDrained(server, awaited.after))
  return [{ ...state, awaited }, [isDrained || isOverdue(state.since, settings.electionTimeoutMs.max, moment) ? proceed : wait]]
}

const tellFollowers = (server: Server, notice: Notice): ReadonlyArray<Tell> =>
  leads(server) && server.settings.forwardProposals ? server.role.followers.map(({ id }) => tell(id, notice)) : []

/** True while the leader's own new proposals must wait too. A leader that closes refuses them instead. */
export const holdsOwnProposals = (state: LeavingState, server: Server): boolean => {
  const present = inThisLead(state, server)
  return present._tag !== 'Staying' && present.purpose._tag !== 'Close'
}

/** True from the request of a transfer until its outcome is known, which may be in a later term. */
export const isTransferring = (state: LeavingState): boolean => state._tag !== 'Staying' && state.purpose._tag === 'Transfer'

/** True if Raft has refused a resignation after the wait. The followers then wait for a new term. */
export const owesHandOver = (state: LeavingState, server: Server): boolean => {
  const present = inThisLead(state, server)
  return present._tag === 'Acting' && present.purpose._tag === 'Resign' && keepsVote(server)
}
