import { defer, EMPTY, filter, finalize, map, type Observable, of } from 'rxjs'
import {
  type Contact,
  failureTolerance,
  type Healing,
  nextRemedy,
  type Remedy,
  type Situation,
} from '../../../src/raft/autopilot/healing.js'
import type { Incarnation, NodeId } from '../../../src/raft/ids.js'
import { hearsLeader } from '../../../src/raft/rules/checkQuorum.js'
import { isCaughtUp, tooEarly } from '../../../src/raft/rules/membership.js'
import { type Configuration, incarnationOf, membersOf, type Simple, voterSets } from '../../../src/raft/state/configuration.js'
import type { MembershipChange } from '../../../src/raft/state/membershipChange.js'
import type { Progress } from '../../../src/raft/state/progress.js'
import { leads, type Server } from '../../../src/raft/state/server.js'
import type { Raft } from '../server/raftServer.js'

/** The server that the autopilot steers. */
export type Piloted = Pick<Raft<never>, 'state$' | 'stopped$' | 'changeMembership'>

/** True if the follower has answered this leader, and lately. */
const isAnswering = ({ answered, heardAt, hasLost }: Progress, { settings }: Server, now: number): boolean =>
  answered.seq > 0 && !hasLost && now - heardAt < 2 * settings.electionTimeoutMs.max

/** The number of further voters that may fail. Null unless this server leads and hears a majority. */
export const toleranceAt = (server: Server, now: number): number | null => {
  if (!leads(server) || !hearsLeader(server, now)) return null
  const answering = server.role.followers.filter((follower) => isAnswering(follower, server, now)).map(({ id }) => id)
  return failureTolerance(voterSets(server.log.configuration), (id) => id === server.id || answering.includes(id))
}

/** The leader's half of the autopilot: it asks the policy, and makes one change at a time. */
export class Healer {
  /** Since when each follower has answered without a pause. */
  private answeringSince = new Map<NodeId, number>()
  private inFlight: MembershipChange | null = null

  constructor(private readonly healing: Healing) {}

  /** Emits the remedy when it is committed, or at once if it is to wait. A change that fails is decided anew. */
  heal(raft: Piloted, server: Server, now: number, known: Pick<Situation, 'self' | 'heard'>): Observable<Remedy> {
    const contacts = this.contactsOf(server, now)
    if (!leads(server) || this.inFlight !== null || tooEarly(server) !== null) return EMPTY
    const remedy = nextRemedy({ ...known, configuration: server.log.configuration as Simple, contacts }, this.healing)
    if (remedy === null) return EMPTY
    if (remedy._tag === 'Waiting') return of(remedy)
    const { change } = remedy
    this.inFlight = change
    return defer(() => raft.changeMembership({ ...change, add: (change.add ?? []).map((member) => ({ ...member, learner: true })) })).pipe(
      filter(({ _tag }) => _tag === 'Committed'),
      map(() => remedy),
      finalize(() => (this.inFlight = null)),
    )
  }

  /** This server does not heal now. */
  rest(): Observable<never> {
    this.answeringSince.clear()
    return EMPTY
  }

  /** The data directories that this leader has just removed because an operator asked for it. */
  expelledBy(before: Configuration, after: Configuration): ReadonlyArray<Incarnation> {
    const isOwn = (id: NodeId): boolean => this.inFlight?.remove?.includes(id) === true
    return membersOf(before).flatMap(({ id, incarnation }) =>
      incarnation === null || incarnationOf(after, id) === incarnation || isOwn(id) ? [] : [incarnation],
    )
  }

  private contactsOf(server: Server, now: number): ReadonlyArray<Contact> {
    const followers = leads(server) ? server.role.followers : []
    const answering = followers.filter((follower) => isAnswering(follower, server, now))
    this.answeringSince = new Map(answering.map(({ id }) => [id, this.answeringSince.get(id) ?? now]))
    return followers.map((follower) => {
      const since = this.answeringSince.get(follower.id)
      return {
        id: follower.id,
        silentMs: now - follower.heardAt,
        answeringMs: since === undefined ? null : now - since,
        isCaughtUp: isCaughtUp(follower, server.log, server.settings),
      }
    })
  }
}
