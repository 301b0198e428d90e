import type { Condition } from '../conditions.js'
import type { Term } from '../ids.js'
import { timeoutsOf } from '../lag.js'
import { hearsLeader } from '../rules/checkQuorum.js'
import { incarnationOf, isVoter, type Simple } from '../state/configuration.js'
import { leaderOf, leads, type Server } from '../state/server.js'
import { hasElapsed, isOverdue } from '../waits.js'
import type { Prospect } from './status.js'
import { staysReadyMs } from './timing.js'

/*
 * A replica is ready when it serves a read promptly, and does not wait for its vote. It tries the read, because its own
 * commitIndex does not show how far behind its log is, and a number of entries does not show how long they take. The
 * leader tells it whether a vote will come (prospects.ts). Until it has the leader's status, it estimates that.
 */

/** A replica becomes ready by a read that takes so long at most. It stays ready until one takes twice as long. */
const promptMs = 1_000
/** A voter's own question helps to confirm its read. For a learner's read, the leader needs a further round. */
const roundsOfRead = (server: Server): number => (isVoter(server.log.configuration, server) ? 1 : 2)
/** The time between two reads, while they are prompt. */
export const readEveryMs = 500
/** A promotion that is later than `promoteAfterMs` by this time does not come. */
const overdueMs = 3_000

/** The last read that was served. */
export type Pace =
  /** There is none, or it was slow. */
  { readonly _tag: 'Slow' } | { readonly _tag: 'Prompt'; readonly askedAt: number; readonly servedAt: number }

export const slow: Pace = { _tag: 'Slow' }

/** True until the next read has waited too long. Refused attempts count as waiting. */
export const isPrompt = (pace: Pace, server: Server, now: number): boolean =>
  !isOverdue(waitsSince(pace), 2 * promptMs, { server, now }, 2 * roundsOfRead(server))

const waitsSince = (pace: Pace): number => (pace._tag === 'Prompt' ? Math.max(pace.servedAt, pace.askedAt + readEveryMs) : -Infinity)

/**
 * True while the leader still counts on a learner. The leader may not know its lag, so that time does not stretch. A
 * learner whose reads are slow shows by the leader's messages, which it answers, that it was heard in time.
 */
export const isCountedOn = (pace: Pace, server: Server, now: number): boolean => {
  const withinMs = staysReadyMs - 2 * readEveryMs
  const isInTouch = timeoutsOf(server).min <= staysReadyMs && hearsLeader(server, now)
  return isPrompt(pace, server, now) && (!hasElapsed(waitsSince(pace), withinMs, now) || isInTouch)
}

/** A lag may keep a replica ready. But a later stall must not make it ready again. */
export const expired = (pace: Pace, server: Server, now: number): Pace => (isPrompt(pace, server, now) ? pace : slow)

/** The pace after a read was served. */
export const served = (pace: Pace, server: Server, askedAt: number, now: number): Pace =>
  !isOverdue(askedAt, promptMs, { server, now }, roundsOfRead(server)) || isPrompt(pace, server, now)
    ? { _tag: 'Prompt', askedAt, servedAt: now }
    : slow

/** Why this server, which has data, serves no read promptly; null if it does. */
export const whyNotServing = (server: Server, pace: Pace, now: number): Condition | null => {
  const { id, incarnation, log, commitIndex, currentTerm } = server
  // A late heartbeat alone is no reason. The election timer or the next read will tell.
  const isHeard = hearsLeader(server, now) || (isPrompt(pace, server, now) && server.counters.leaderEndedAt === null)
  // A lagging replica stays ready through an election, until a read has waited for longer than the lag explains.
  const isExcused = server.lagMs !== undefined && !isOverdue(waitsSince(pace), 0, { server, now }, 2)
  if (!(isExcused || (isHeard && leaderOf(server) !== null))) return { _tag: 'Leaderless', message: `${id} hears no leader.` }
  if (incarnationOf(log.configuration, id) !== incarnation) return { _tag: 'Joining', message: `${id} is not a member yet.` }
  if (isExcused || (log.termAt(commitIndex) === currentTerm && isPrompt(pace, server, now))) return null
  return { _tag: 'Lagging', message: `${id} ${leads(server) ? 'leads, but' : 'is catching up:'} it cannot serve a read within a second.` }
}

/** A replica's wait for its vote. */
export type Vote =
  /** It votes, or does not serve yet. */
  | { readonly _tag: 'NotDue' }
  /** It has served as a learner since then, under the leader of that term. */
  | { readonly _tag: 'Awaited'; readonly term: Term; readonly since: number }
  /** It was ready as a learner. That lasts if a later learner lets both vote: that one waits for both. */
  | { readonly _tag: 'NotExpected'; readonly by: 'Leader' | 'Estimate' }

export const notDue: Vote = { _tag: 'NotDue' }

/** The facts that decide on a wait for the vote. */
export interface Outlook {
  readonly server: Server
  readonly pace: Pace
  /** This replica's estimate of its prospect as a learner in that configuration. Null under a leader that tells it. */
  readonly estimateIn: (configuration: Simple) => Prospect | null
  readonly promoteAfterMs: number
}

/** A promotion counts when all of it is committed. */
export const committedMembers = ({ log, commitIndex }: Server): Simple => {
  const committed = log.configurationAt(commitIndex)
  return committed._tag === 'Joint' ? committed.old : committed
}

/**
 * The wait as it is now. A promotion that is only estimated may never come, because another learner never catches up,
 * or because the leader has other options. So that wait ends by itself.
 */
export const nextVote = (last: Vote, { server, pace, estimateIn, promoteAfterMs }: Outlook, now: number): Vote => {
  const before = last._tag !== 'NotExpected' || outlastsPause(last, pace, server, now) ? last : notDue
  const configuration = committedMembers(server)
  if (isVoter(configuration, server)) return notDue
  if (whyNotServing(server, pace, now) !== null) return before._tag === 'NotExpected' ? before : notDue
  const term = server.currentTerm
  const since = before._tag === 'Awaited' && before.term === term ? before.since : now
  const awaited: Vote = { _tag: 'Awaited', term, since }
  // Until the entry that adds it is committed, the learner cannot be promoted.
  const prospect = incarnationOf(configuration, server.id) === server.incarnation ? estimateIn(configuration) : 'Certain'
  if (prospect === null) return before._tag === 'NotExpected' ? before : awaited
  const isInVain = prospect === 'Likely' && isOverdue(since, promoteAfterMs + overdueMs, { server, now })
  if (mustWait(before, prospect) && !isInVain) return awaited
  return before._tag === 'NotExpected' ? before : { _tag: 'NotExpected', by: 'Estimate' }
}

/** The wait after the leader's word. A word that came before the learner served may be out of date by then. */
export const toldVote = (before: Vote, prospect: Prospect, term: Term, now: number): Vote => {
  if (before._tag === 'NotDue') return before
  return mustWait(before, prospect) ? { _tag: 'Awaited', term, since: now } : { _tag: 'NotExpected', by: 'Leader' }
}

const mustWait = (before: Vote, prospect: Prospect): boolean =>
  prospect === 'Certain' || (prospect === 'Likely' && before._tag !== 'NotExpected')

/** The leader's word outlasts an election. In a longer pause it may have told another learner not to wait. */
const outlastsPause = (vote: Vote, pace: Pace, server: Server, now: number): boolean =>
  vote._tag === 'NotExpected' && (vote.by === 'Estimate' || isCountedOn(pace, server, now))
