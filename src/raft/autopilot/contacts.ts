import type { LogIndex, NodeId } from '../ids.js'
import { timeoutsOf } from '../lag.js'
import { isCaughtUp } from '../rules/membership.js'
import type { Progress } from '../state/progress.js'
import { leads, type Server } from '../state/server.js'
import type { Contact } from './healing.js'

/* What a leader learns about the other members by watching them over time. */

/** A follower that answers. */
export interface Watched {
  readonly id: NodeId
  /** It has answered without a pause since this time. */
  readonly since: number
  /** The entry that it must store next to keep up, and the time at which that was known to be committed. */
  readonly due: { readonly index: LogIndex; readonly at: number }
}

/** The time within which a member answers, and stores a committed entry. */
export const patienceMs = (server: Server): number => 2 * timeoutsOf(server).max

const followersOf = (server: Server): ReadonlyArray<Progress> => (leads(server) ? server.role.followers : [])

/** The followers that have answered this leader, and lately. */
export const answering = (server: Server, now: number): ReadonlyArray<Progress> =>
  followersOf(server).filter(({ answered, heardAt, hasLost }) => answered.seq > 0 && !hasLost && now - heardAt < patienceMs(server))

/** The followers that answer now. `before` is the result of the last call. */
export const watch = (before: ReadonlyArray<Watched>, server: Server, now: number): ReadonlyArray<Watched> =>
  answering(server, now).map(({ id, matchIndex }) => {
    const known = before.find((other) => other.id === id)
    const due = known !== undefined && matchIndex < known.due.index ? known.due : { index: server.commitIndex, at: now }
    return { id, since: known?.since ?? now, due }
  })

/** A follower whose disk hangs still answers heartbeats, and may lack only a few entries. It has not caught up. */
export const contactsOf = (watched: ReadonlyArray<Watched>, server: Server, now: number): ReadonlyArray<Contact> =>
  followersOf(server).map((follower) => {
    const known = watched.find(({ id }) => id === follower.id)
    return {
      id: follower.id,
      silentMs: now - follower.heardAt,
      answeringMs: known === undefined ? null : now - known.since,
      isCaughtUp: known !== undefined && now - known.due.at < patienceMs(server) && isCaughtUp(follower, server.log, server.settings),
    }
  })
