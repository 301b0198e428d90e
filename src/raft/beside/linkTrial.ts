import type { Transition } from '../../transition.js'
import type { NodeId } from '../ids.js'
import type { Notice } from '../notices.js'
import { thinnestBytesPerMs } from '../thinLink.js'
import { ballastBytes, type BesideOf } from './messages.js'
import { type Tell, tell } from './protocol.js'

/*
 * A trial shows whether the links of this server are four times as fast as a given link. In each round the server sends
 * ballast and then a question, whose answer must come in time. The ballast doubles from round to round. So a link that
 * is as thin as the given one fails in the first round, and the trial costs it little.
 */

const roundMs = 250
const lastRound = 2
/** The last round then has 8 MB. A faster link empties the window of its leader before a read is late. */
export const maxBytesPerMs = 8_000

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

export const isTrialDue = ({ startedAt, pauseMs }: Trial, now: number): boolean => now - startedAt >= pauseMs

/** All links are tried at once, because they may share one uplink. */
export const beginTrial = (last: Trial, bytesPerMs: number, voters: ReadonlyArray<NodeId>, now: number): Transition<Trial, Tell> => {
  const pauseMs = now - last.startedAt > 2 * pausesMs.max ? pausesMs.min : Math.min(2 * last.pauseMs, pausesMs.max)
  const trial = { bytesPerMs, passed: [], startedAt: now, pauseMs }
  return [trial, voters.flatMap((id) => roundOf(trial, id, 0, now))]
}

/** The answer repeats the round and its time, so a trial needs no timer. A late answer ends the trial of that link. */
export const afterRound = (trial: Trial, answer: BesideOf<'LinkAnswered'>, now: number): Transition<Trial, Tell> => {
  const { from, round, sentAt } = answer
  if (sentAt < trial.startedAt || now - sentAt > roundMs || trial.passed.includes(from)) return [trial, []]
  return round < lastRound ? [trial, roundOf(trial, from, round + 1, now)] : [{ ...trial, passed: [...trial.passed, from] }, []]
}

const roundOf = ({ bytesPerMs }: Trial, to: NodeId, round: number, now: number): ReadonlyArray<Tell> => {
  const bytes = Math.min(Math.max(bytesPerMs, thinnestBytesPerMs), maxBytesPerMs) * roundMs * 2 ** round
  const question: Notice = { _tag: 'LinkTried', round, sentAt: now }
  return [...Array.from({ length: Math.ceil(bytes / ballastBytes) }, () => tell(to, { _tag: 'Ballast' })), tell(to, question)]
}
