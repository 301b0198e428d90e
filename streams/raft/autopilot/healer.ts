import { defer, EMPTY, filter, finalize, map, type Observable, of } from 'rxjs'
import { contactsOf, watch, type Watched } from '../../../src/raft/autopilot/contacts.js'
import { type Healing, nextRemedy, type Remedy, type Situation } from '../../../src/raft/autopilot/healing.js'
import type { Incarnation, NodeId } from '../../../src/raft/ids.js'
import { tooEarly } from '../../../src/raft/rules/membership.js'
import { type Configuration, incarnationOf, membersOf, type Simple } from '../../../src/raft/state/configuration.js'
import type { MembershipChange } from '../../../src/raft/state/membershipChange.js'
import { leads, type Server } from '../../../src/raft/state/server.js'
import type { ReadEvent } from '../sinks/reading.js'
import type { Raft } from '../server/raftServer.js'

/** The server that the autopilot steers. */
export type Piloted = Pick<Raft<never>, 'state$' | 'stopped$' | 'changeMembership'> & {
  readonly readIndex: () => Observable<ReadEvent<unknown>>
}

/** The leader's half of the autopilot: it asks the policy, and makes one change at a time. */
export class Healer {
  private watched: ReadonlyArray<Watched> = []
  private inFlight: MembershipChange | null = null

  constructor(private readonly healing: Healing) {}

  /** Emits the remedy when it is committed, or at once if it is to wait. A change that fails is decided anew. */
  heal(raft: Piloted, server: Server, now: number, known: Pick<Situation, 'self' | 'heard'>): Observable<Remedy> {
    this.watched = watch(this.watched, server, now)
    if (!leads(server) || this.inFlight !== null || tooEarly(server) !== null) return EMPTY
    const contacts = contactsOf(this.watched, server, now)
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
    this.watched = []
    return EMPTY
  }

  /** The data directories that this leader has just removed because an operator asked for it. */
  expelledBy(before: Configuration, after: Configuration): ReadonlyArray<Incarnation> {
    const isOwn = (id: NodeId): boolean => this.inFlight?.remove?.includes(id) === true
    return membersOf(before).flatMap(({ id, incarnation }) =>
      incarnation === null || incarnationOf(after, id) === incarnation || isOwn(id) ? [] : [incarnation],
    )
  }
}
