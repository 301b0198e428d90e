import { absurd } from '../absurd.js'
import type { NodeId } from '../raft/ids.js'
import { timeoutsOf } from '../raft/lag.js'
import { isSilent } from '../raft/rules/checkQuorum.js'
import { voterSets } from '../raft/state/configuration.js'
import { leads, type Server } from '../raft/state/server.js'
import { lossOfRefusal } from './codecFit.js'

/*
 * A leader whose codec does not fit the stored state asks the voters how much theirs would lose, and holds its commands
 * meanwhile. It hands over only to a voter that loses less. So the lead comes to rest, and a narrowing that all voters
 * share costs no election.
 */

/** A voter's last answer. `loss` is null while the voter has not applied the state, or has only just been asked. */
interface Answer {
  readonly loss: number | null
  readonly at: number
}

/** The poll about one state. `heldMs` outlasts a term, so it also bounds a lead that keeps returning. */
export interface Poll {
  readonly term: number
  readonly answers: ReadonlyMap<NodeId, Answer>
  /** The time for which commands have waited. */
  readonly heldMs: number
  /**
   * The loss of this server's codec on that state, before its `encode` began to throw. The fields that it kept are safe
   * while it leads, so it gives the lead to no voter that may lose more.
   */
  readonly formerLoss?: number
}

export const noPoll: Poll = { term: 0, answers: new Map(), heldMs: 0 }

export type PollEvent =
  /** The leader asks with each heartbeat, because a voter may restart with other code. */
  | { readonly _tag: 'Asked' }
  | { readonly _tag: 'Answered'; readonly from: NodeId; readonly loss: number | null }
  /** Commands have waited for a heartbeat. */
  | { readonly _tag: 'Held' }

export interface PollContext {
  readonly server: Server
  readonly now: number
  readonly heartbeatMs: number
}

/** An answer counts for this many heartbeats. */
const answerHeartbeats = 5

/** A voter may be silent for this time and still count, since its codec may be busy with a large state. */
const patienceMs = (server: Server): number => Math.max(2_000, 2 * timeoutsOf(server).max)

/** This is enough for several hand-overs that fail, with the pauses between them. */
const maxHeldMs = (server: Server): number => 8 * patienceMs(server)

/**
 * The poll of a server whose `encode` has ceased to throw. Only now does it know that it would erase fields, so its
 * wait begins anew. The rest of its former wait is added, so that an early recovery does not cost the fields.
 */
export const pollAfterRecovery = ({ heldMs }: Poll, server: Server): Poll => ({ ...noPoll, heldMs: heldMs - maxHeldMs(server) })

export const reachableVoters = ({ server, now }: PollContext): ReadonlyArray<NodeId> => {
  const voters = voterSets(server.log.configuration).flat()
  return (leads(server) ? server.role.followers : [])
    .filter((follower) => voters.includes(follower.id) && (!isSilent(follower) || now - follower.heardAt < patienceMs(server)))
    .map(({ id }) => id)
}

const answerOf = ({ term, answers }: Poll, id: NodeId, { server, now }: PollContext): Answer =>
  (term === server.currentTerm ? answers.get(id) : undefined) ?? { loss: null, at: now }

export const stepPoll = (poll: Poll, event: PollEvent, context: PollContext): Poll => {
  switch (event._tag) {
    case 'Asked': {
      const answers = new Map(reachableVoters(context).map((id) => [id, answerOf(poll, id, context)]))
      return { ...poll, term: context.server.currentTerm, answers }
    }
    case 'Answered':
      return { ...poll, answers: new Map(poll.answers).set(event.from, { loss: event.loss, at: context.now }) }
    case 'Held':
      return { ...poll, heldMs: poll.heldMs + context.heartbeatMs }
    default:
      return absurd(event)
  }
}

export interface PollResult {
  readonly successors: ReadonlyArray<NodeId>
  readonly holdsCommands: boolean
}

type Standing = 'Better' | 'NoBetter' | 'Awaited'

export const resultOf = (poll: Poll, ownLoss: number, context: PollContext): PollResult => {
  const { server, now, heartbeatMs } = context
  const { formerLoss = Infinity } = poll
  const standingOf = (id: NodeId): Standing => {
    const { loss, at } = answerOf(poll, id, context)
    if (now - at >= patienceMs(server)) return 'NoBetter'
    if (loss === null || now - at > answerHeartbeats * heartbeatMs) return 'Awaited'
    if (loss < ownLoss && loss <= formerLoss) return 'Better'
    // An `encode` that throws may recover, and then keep the fields that this leader would erase.
    return loss === lossOfRefusal && ownLoss < lossOfRefusal ? 'Awaited' : 'NoBetter'
  }
  const hopeful = reachableVoters(context).filter((id) => standingOf(id) !== 'NoBetter')
  return {
    successors: hopeful.filter((id) => standingOf(id) === 'Better'),
    holdsCommands: hopeful.length > 0 && poll.heldMs < maxHeldMs(server),
  }
}
