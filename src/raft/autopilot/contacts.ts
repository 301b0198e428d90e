import type { LogIndex, NodeId } from '../ids.js'
import { slackOfCall } from '../lag.js'
import { isCaughtUp } from '../rules/membership.js'
import type { Progress } from '../state/progress.js'
import { leads, type Server } from '../state/server.js'
import { isOverdue, type Moment } from '../waits.js'
import type { Contact } from './healing.js'

/* What a leader learns about the other members by watching them over time. */

/** A follower that answers. */
export interface WatchedFollower {
  readonly id: NodeId
  /** It has answered without a pause since this time. */
  readonly since: number
  /** The entry that it must store next to keep up, and the time at which that was known to be committed. */
  readonly due: { readonly index: LogIndex; readonly at: number }
}

/** A member answers, and stores a committed entry, within this many election timeouts. A lag stretches each. */
const timeoutsToWait = 2

export const hasTimedOut = (since: number, moment: Moment): boolean =>
  isOverdue(since, timeoutsToWait * moment.server.settings.electionTimeoutMs.max, moment, timeoutsToWait)

const followersOf = (server: Server): ReadonlyArray<Progress> => (leads(server) ? server.role.followers : [])

/** The followers that have answered this leader, and lately. */
export const answering = (server: Server, now: number): ReadonlyArray<Progress> =>
  followersOf(server).filter(({ answered, heardAt, hasLost }) => answered.seq > 0 && !hasLost && !hasTimedOut(heardAt, { server, now }))

/** The followers that answer now. `before` is the result of the last call. */
export const watch = (before: ReadonlyArray<WatchedFollower>, server: Server, now: number): ReadonlyArray<WatchedFollower> =>
  answering(server, now).map(({ id, matchIndex }) => {
    const known = before.find((other) => other.id === id)
    const due = known !== undefined && matchIndex < known.due.index ? known.due : { index: server.commitIndex, at: now }
    return { id, since: known?.since ?? now, due }
  })

/** A follower whose disk hangs still answers heartbeats, and may lack only a few entries. It has not caught up. */
export const contactsOf = (watched: ReadonlyArray<WatchedFollower>, server: Server, now: number): ReadonlyArray<Contact> =>
  followersOf(server).map((follower) => {
    const known = watched.find(({ id }) => id === follower.id)
    return {
      id: follower.id,
      silentMs: Math.max(0, now - follower.heardAt - timeoutsToWait * slackOfCall(server)),
      answeringMs: known === undefined ? null : now - known.since,
      isCaughtUp: known !== undefined && !hasTimedOut(known.due.at, { server, now }) && isCaughtUp(follower, server.log, server.settings),
    }
  })
