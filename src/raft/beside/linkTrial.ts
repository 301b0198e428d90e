import type { Transition } from '../../transition.js'
import type { NodeId } from '../ids.js'
import { slackOfCall } from '../lag.js'
import type { Notice } from '../notices.js'
import type { Server } from '../state/server.js'
import { thinnestBytesPerMs } from '../thinLink.js'
import { hasElapsed, isOverdue, type Moment } from '../waits.js'
import { paddingBytes, type BesideOf } from './messages.js'
import { type Tell, tell } from './protocol.js'

/*
 * A trial shows whether the links of this server are four times as fast as a given link. In each round the server sends
 * padding and then a question, whose answer must come in time. The padding doubles from round to round. So a link that
 * is as thin as the given one fails in the first round, and the trial costs it little.
 */

const roundMs = 250
const lastRound = 2
/** The last round then has 8 MB. A faster link empties the window of its leader before a read is late. */
const maxFirstBytes = 2_000_000

/** A lag gives the answer more time. So the padding grows with it, or a thin link would pass. */
const firstBytesOf = (bytesPerMs: number, server: Server): number =>
  Math.max(bytesPerMs, thinnestBytesPerMs) * (roundMs + slackOfCall(server))

/** False if a trial against this rate would need too much padding. */
export const canBeTried = (bytesPerMs: number, server: Server): boolean => firstBytesOf(bytesPerMs, server) <= maxFirstBytes

/** The pause between two trials doubles within these limits. It begins anew after twice the longest pause. */
const pausesMs = { min: 4_000, max: 30_000 }

export interface Trial {
  /** The rate of the given link. */
  readonly bytesPerMs: number
  /** The voters whose links have passed all rounds. */
  readonly passed: ReadonlyArray<NodeId>
  readonly startedAt: number
  readonly pauseMs: number
}

export const noTrial: Trial = { bytesPerMs: 0, passed: [], startedAt: -Infinity, pauseMs: 0 }

/** The result of a trial is used once. Its pause goes on. */
export const spent = (trial: Trial): Trial => ({ ...trial, passed: [] })

export const isTrialDue = ({ startedAt, pauseMs }: Trial, now: number): boolean => hasElapsed(startedAt, pauseMs, now)

/** All links are tried at once, because they may share one uplink. */
export const beginTrial = (last: Trial, bytesPerMs: number, voters: ReadonlyArray<NodeId>, moment: Moment): Transition<Trial, Tell> => {
  const { now } = moment
  const pauseMs = hasElapsed(last.startedAt, 2 * pausesMs.max, now) ? pausesMs.min : Math.min(2 * last.pauseMs, pausesMs.max)
  const trial = { bytesPerMs, passed: [], startedAt: now, pauseMs }
  return [trial, voters.flatMap((id) => roundOf(trial, id, 0, moment))]
}

/** The answer repeats the round and its time, so a trial needs no timer. A late answer ends the trial of that link. */
export const afterRound = (trial: Trial, answer: BesideOf<'LinkAnswered'>, moment: Moment): Transition<Trial, Tell> => {
  const { from, round, sentAt } = answer
  if (sentAt < trial.startedAt || isOverdue(sentAt, roundMs, moment) || trial.passed.includes(from)) return [trial, []]
  return round < lastRound ? [trial, roundOf(trial, from, round + 1, moment)] : [{ ...trial, passed: [...trial.passed, from] }, []]
}

const roundOf = ({ bytesPerMs }: Trial, to: NodeId, round: number, { server, now }: Moment): ReadonlyArray<Tell> => {
  const bytes = Math.min(firstBytesOf(bytesPerMs, server), maxFirstBytes) * 2 ** round
  const question: Notice = { _tag: 'LinkTried', round, sentAt: now }
  return [...Array.from({ length: Math.ceil(bytes / paddingBytes) }, () => tell(to, { _tag: 'Padding' })), tell(to, question)]
}
