import type { LogIndex, NodeId } from '../ids.js'
import { hearsLeader } from '../rules/checkQuorum.js'
import { isCaughtUp } from '../rules/membership.js'
import { voterSets } from '../state/configuration.js'
import type { Progress } from '../state/progress.js'
import { leads, type Server } from '../state/server.js'
import { type Contact, failureTolerance } from './healing.js'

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
export const patienceMs = ({ settings }: Server): number => 2 * settings.electionTimeoutMs.max

const followersOf = (server: Server): ReadonlyArray<Progress> => (leads(server) ? server.role.followers : [])

/** The followers that have answered this leader, and lately. */
export const answering = (server: Server, now: number): ReadonlyArray<Progress> =>
  followersOf(server).filter(({ answered, heardAt, hasLost }) => answered.seq > 0 && !hasLost && now - heardAt < patienceMs(server))

/** The followers that answer now. `before` is the result of the last call. */
export const watch = (before: ReadonlyArray<Watched>, server: Server, now: number): ReadonlyArray<Watched> =>
  answering(server, now).map(({ id, matchIndex }) => {
    const known = before.find((other) => other.id === id)
    return known !== undefined && matchIndex < known.due.index
      ? known
      : { id, since: known?.since ?? now, due: { index: server.commitIndex, at: now } }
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

/** The number of further voters that may fail. Null unless this server leads and hears a majority. */
export const toleranceAt = (server: Server, now: number): number | null => {
  if (!leads(server) || !hearsLeader(server, now)) return null
  const ids = [server.id, ...answering(server, now).map(({ id }) => id)]
  return failureTolerance(voterSets(server.log.configuration), (id) => ids.includes(id))
}
