import type { MessageSeq } from '../ids.js'
import { questionsOf } from '../rules/followerReads.js'
import type { Server } from '../state/server.js'
import { hasElapsed, isOverdue, type Moment } from '../waits.js'

/*
 * A follower starves if its link to the leader is full: bytes keep arriving, but its reads wait behind them. It sees
 * that without a further message, because it only times a question that its readers have asked anyway.
 */

/** A question is late after this time, which also makes a replica unready. */
const isLate = (askedAt: number, moment: Moment): boolean => isOverdue(askedAt, 2_000, moment, 2)
/** A follower starves when its questions have been late for this time. A short burst should cost no election. */
const starvedMs = 4_000
/** A link that has recovered delivers its backlog within this time. */
const drainMs = 1_000
/** Prompt questions end a spell only after this time, because a link that carries batches is empty between them. */
const calmMs = 5_000
/** A full link delivers all the time. A leader that is silent for longer is blocked, and its link is not to blame. */
const maxSilenceMs = 500

/** A message has passed the link to the leader. `Heard` without bytes is a part of a long message. */
export interface Traffic {
  readonly _tag: 'Heard' | 'Sent'
  readonly bytes: number
}

/** A follower's wait for one question, and the bytes that have passed meanwhile. */
export interface Wait {
  readonly question: MessageSeq | null
  readonly askedAt: number
  readonly heardBytes: number
  readonly sentBytes: number
  /** The bytes that were sent during the last wait. This question may be queued behind them. */
  readonly earlierBytes: number
  /** The last spell of late questions. */
  readonly spell: { readonly term: number; readonly since: number; readonly until: number }
}

export const noWait: Wait = {
  question: null,
  askedAt: 0,
  heardBytes: 0,
  sentBytes: 0,
  earlierBytes: 0,
  spell: { term: 0, since: -Infinity, until: -Infinity },
}

const questionsAt = ({ role }: Server): ReadonlyArray<MessageSeq> =>
  role._tag === 'Follower' ? questionsOf(role).map(({ seq }) => seq) : []

export const afterTraffic = (before: Wait, { _tag, bytes }: Traffic, moment: Moment): Wait => {
  const wait = waitAt(before, moment)
  return _tag === 'Heard' ? { ...wait, heardBytes: wait.heardBytes + bytes } : { ...wait, sentBytes: wait.sentBytes + bytes }
}

/** The newest question takes the place of one that was answered. */
const waitAt = (wait: Wait, moment: Moment): Wait => {
  const { server, now } = moment
  const questions = questionsAt(server)
  const question = questions.at(-1)
  if (question === undefined) return wait
  const isBlocked = isOverdue(server.counters.heardLeaderAt ?? -Infinity, maxSilenceMs, moment)
  const isSameWait = questions.some((seq) => seq === wait.question) && !isBlocked
  if (!isSameWait) return { question, askedAt: now, heardBytes: 0, sentBytes: 0, earlierBytes: wait.sentBytes, spell: wait.spell }
  if (!isLate(wait.askedAt, moment)) return wait
  const since = isKeptWaiting(wait, { server, now: wait.askedAt }) ? wait.spell.since : wait.askedAt
  return { ...wait, spell: { term: server.currentTerm, since, until: now } }
}

/** True during a spell of late questions. That is enough to agree with another follower that starves. */
export const isKeptWaiting = ({ spell }: Wait, moment: Moment): boolean =>
  spell.term === moment.server.currentTerm && !isOverdue(spell.until, calmMs, moment)

/** True if the spell that included that time has gone on since, and a question is late now. */
export const starvesBeyond = ({ spell }: Wait, at: number, { now }: Moment): boolean =>
  spell.since <= at && spell.until === now && hasElapsed(at, drainMs, now)

/**
 * The bytes a millisecond that the link to the leader carries at most; null unless this follower starves. The figure
 * holds only when a whole message has just arrived, because the bytes of an unfinished one are not counted yet.
 */
export const starvingRate = ({ askedAt, heardBytes, sentBytes, earlierBytes, spell }: Wait, moment: Moment): number | null => {
  const { now } = moment
  const starves = spell.until === now && isLate(askedAt, moment) && hasElapsed(spell.since, starvedMs, now)
  return starves ? Math.max(heardBytes, earlierBytes + sentBytes) / (now - askedAt) : null
}
