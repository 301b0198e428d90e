import { absurd } from '../../../absurd.js'
import type { BesideOf } from '../../../raft/beside/messages.js'
import { type Tell, tell } from '../../../raft/beside/protocol.js'
import type { NodeId } from '../../../raft/ids.js'
import { voterSets } from '../../../raft/state/configuration.js'
import type { Moment } from '../../../raft/waits.js'
import type { Transition } from '../../../transition.js'
import { type ClockOffset, type ClockVerdict, isFar, judgeClock, maxClockSkewMs } from './clockVerdict.js'
import { type Distance, isNear, longRoundTripMs, longRoundTripTo, unknownDistance, withRoundTrip } from './distance.js'

/*
 * A store compares its wall clock with those of the voters, by Cristian's algorithm: a question has the time of its
 * sender, and the answer adds the time of the voter. The traffic of the server starts each round.
 * The round trips also tell how far away the voters are (distance.ts).
 */

/** Between two rounds of questions. */
const roundMs = 1_000
/** The same while the verdict is `Pending` or `Unknown`. */
export const retryMs = 100
/** A later answer is too inexact. */
const maxRoundTripMs = 1_000
/** A voter's last answer outlasts a failover, and is forgotten after this many rounds. */
const maxSilentRounds = 60
/** The time that voters have for their first answers. */
const startMs = 2_000
/** A timer that is later than this shows that the process is busy. */
const maxLateMs = 2
/** The first timer of a round shows how long a turn takes. The second rings when a near voter would have answered. */
const firstWaitMs = 1

/** `now` is the monotonic clock. */
export interface Clocks extends Moment {
  readonly wallNow: number
}

interface Sample {
  readonly round: number
  readonly aheadMs: number
  readonly originMs: number
  readonly distance: Distance
}

/** What a server knows of the clocks of the others. */
export interface Comparison {
  readonly samples: ReadonlyMap<NodeId, Sample>
  /** The senders whose last question had a time far from this clock. */
  readonly farAskers: ReadonlyArray<NodeId>
  readonly round: number
  readonly firstRoundAt: number
  readonly lastRoundAt: number
  readonly lookedAt: number
  /** The time at which the present `Wait` is due. Infinity if there is none. */
  readonly waitsUntil: number
  /** True if both timers of the last round were on time. */
  readonly wasFree: boolean
}

export const noComparison: Comparison = {
  samples: new Map(),
  farAskers: [],
  round: 0,
  firstRoundAt: Infinity,
  lastRoundAt: -Infinity,
  lookedAt: -Infinity,
  waitsUntil: Infinity,
  wasFree: false,
}

export type ClockEvent = BesideOf<'ClockAsked' | 'ClockAnswered'> | { readonly _tag: 'TrafficSeen' | 'Waited' }

export type ClockEffect =
  | Tell
  /** An answer has counted, so the verdict may have changed. */
  | { readonly _tag: 'Measured' }
  /** Sets a timer, whose event is `Waited`. */
  | { readonly _tag: 'Wait'; readonly ms: number }

export const stepClockCheck = (comparison: Comparison, event: ClockEvent, clocks: Clocks): Transition<Comparison, ClockEffect> => {
  const { now, wallNow } = clocks
  switch (event._tag) {
    case 'TrafficSeen': {
      if (!mayLook(comparison, now)) return [comparison, []]
      const looked = { ...comparison, lookedAt: now }
      const { _tag } = verdictOn(comparison, clocks)
      const isSettled = _tag === 'Confirmed' || _tag === 'Wrong'
      return isSettled && now < comparison.lastRoundAt + roundMs ? [looked, []] : beginRound(looked, clocks)
    }
    case 'Waited': {
      const lateMs = now - comparison.waitsUntil
      const isOnTime = lateMs >= 0 && lateMs <= maxLateMs
      const waitsUntil = comparison.lastRoundAt + longRoundTripMs
      if (isOnTime && now < waitsUntil) return [{ ...comparison, waitsUntil }, [{ _tag: 'Wait', ms: waitsUntil - now }]]
      return [{ ...comparison, waitsUntil: Infinity, wasFree: isOnTime }, []]
    }
    case 'ClockAsked': {
      const { from, askedAt } = event
      // The margin covers the delay of the question, and the error of its sender's own measurement.
      const isFarAsker = Math.abs(wallNow - askedAt) > maxClockSkewMs - maxRoundTripMs
      const others = comparison.farAskers.filter((id) => id !== from)
      // A near server has nothing to confirm, and gets the shorter answer.
      const saysFree = !isNear(distanceTo(comparison, from)) && isFree(comparison, now)
      const answer = tell(from, { _tag: 'ClockAnswered', askedAt, answeredAt: wallNow, ...(saysFree && { isFree: true }) })
      return [{ ...comparison, farAskers: isFarAsker ? [...others, from] : others }, [answer]]
    }
    case 'ClockAnswered': {
      const roundTripMs = wallNow - event.askedAt
      const aheadMs = event.askedAt + roundTripMs / 2 - event.answeredAt
      if (!Number.isFinite(aheadMs) || roundTripMs < 0 || roundTripMs > maxRoundTripMs) return [comparison, []]
      const wereFree = event.isFree === true && isFree(comparison, now)
      const distance = withRoundTrip(distanceTo(comparison, event.from), roundTripMs, wereFree)
      const sample = { round: comparison.round, aheadMs, originMs: originOf(clocks), distance }
      return [{ ...comparison, samples: new Map(comparison.samples).set(event.from, sample) }, [{ _tag: 'Measured' }]]
    }
    default:
      return absurd(event)
  }
}

const distanceTo = ({ samples }: Comparison, id: NodeId): Distance => samples.get(id)?.distance ?? unknownDistance

const isFree = ({ wasFree, waitsUntil }: Comparison, now: number): boolean => wasFree && now <= waitsUntil + maxLateMs

/** False while traffic changes nothing. */
export const mayLook = ({ lookedAt }: Comparison, now: number): boolean => now >= lookedAt + retryMs

const beginRound = (comparison: Comparison, { server, now, wallNow }: Clocks): Transition<Comparison, ClockEffect> => {
  const round = comparison.round + 1
  const voters = [...new Set(voterSets(server.log.configuration).flat())]
  const samples = new Map([...comparison.samples].filter(([id, sample]) => voters.includes(id) && round <= sample.round + maxSilentRounds))
  const farAskers = comparison.farAskers.filter((id) => voters.includes(id))
  const questions = voters.filter((id) => id !== server.id).map((id) => tell(id, { _tag: 'ClockAsked', askedAt: wallNow }))
  const firstRoundAt = Math.min(comparison.firstRoundAt, now)
  return [
    { ...comparison, samples, farAskers, round, firstRoundAt, lastRoundAt: now, waitsUntil: now + firstWaitMs },
    [...questions, { _tag: 'Wait', ms: firstWaitMs }],
  ]
}

/** The verdict at this moment. It shows a jump of this server's clock before any voter has answered. */
export const verdictOn = ({ samples, firstRoundAt }: Comparison, clocks: Clocks): ClockVerdict => {
  const { server, now } = clocks
  const offsets = new Map<string, ClockOffset>([[server.id, { measuredMs: 0, estimatedMs: 0 }]])
  for (const [id, sample] of samples) offsets.set(id, { measuredMs: sample.aheadMs, estimatedMs: estimateAhead(sample, originOf(clocks)) })
  return judgeClock(voterSets(server.log.configuration), offsets, now < firstRoundAt + startMs)
}

/** The round trip of the network for a batch to that leader, if it is long. Otherwise 0. */
export const longRoundTripOf = (comparison: Comparison, { log }: Clocks['server'], leader: NodeId): number =>
  longRoundTripTo(leader, voterSets(log.configuration), (voter) => distanceTo(comparison, voter))

/** True if the clock of any voter is far from this one. */
export const hasFarSample = ({ samples }: Comparison, clocks: Omit<Clocks, 'server'>): boolean => {
  for (const sample of samples.values()) if (isFar(estimateAhead(sample, originOf(clocks)))) return true
  return false
}

/** The wall time at which the monotonic clock showed 0. It changes when the wall clock jumps. */
const originOf = ({ wallNow, now }: Omit<Clocks, 'server'>): number => wallNow - now

/** By how much this clock is ahead now: the measured offset, and each jump that this clock has made since. */
const estimateAhead = ({ aheadMs, originMs }: Sample, presentOriginMs: number): number => aheadMs + presentOriginMs - originMs
