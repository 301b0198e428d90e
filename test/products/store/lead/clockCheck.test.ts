import { expect, it } from '@jest/globals'
import { tell } from '../../../../src/raft/beside/protocol.js'
import type { NodeId } from '../../../../src/raft/ids.js'
import {
  type ClockEffect,
  type ClockEvent,
  noComparison,
  stepClockCheck,
  verdictOn,
} from '../../../../src/products/store/lead/clockCheck.js'
import { from } from '../../../raft/beside/cases.js'
import { follower, n2, n3 } from '../../../raft/servers.js'

const server = follower()
const traffic: ClockEvent = { _tag: 'TrafficSeen' }
const asked = (askedAt: number): ClockEvent => from(n2, { _tag: 'ClockAsked', askedAt })
const answered = (voter: NodeId, askedAt: number, answeredAt: number): ClockEvent =>
  from(voter, { _tag: 'ClockAnswered', askedAt, answeredAt })
const round = (askedAt: number): ReadonlyArray<ClockEffect> => [
  ...[n2, n3].map((to) => tell(to, { _tag: 'ClockAsked', askedAt })),
  { _tag: 'Wait', ms: 1 },
]
const measured: ReadonlyArray<ClockEffect> = [{ _tag: 'Measured' }]

/** An event, the monotonic time, and the wall time if that differs. */
type Timed = readonly [event: ClockEvent, now: number, wallNow?: number]

const play = (events: ReadonlyArray<Timed>) => {
  let last = { comparison: noComparison, effects: [] as ReadonlyArray<ClockEffect>, verdict: '' }
  for (const [event, now, wallNow = now] of events) {
    const [comparison, effects] = stepClockCheck(last.comparison, event, { server, now, wallNow })
    last = { comparison, effects, verdict: verdictOn(comparison, { server, now, wallNow })._tag }
  }
  return last
}

const first: Timed = [traffic, 0]
const agrees: Timed = [answered(n2, 0, 5), 10]
const ahead = (voter: NodeId): Timed => [answered(voter, 0, 60_000), 10]
const silent = (rounds: number): ReadonlyArray<Timed> => Array.from({ length: rounds }, (_, i) => [traffic, 1_000 * (i + 1)])

it.each<[string, ReadonlyArray<Timed>, ReadonlyArray<ClockEffect>, string]>([
  ['the first traffic asks the other voters', [first], round(0), 'Unknown'],
  ['more traffic does not', [first, [traffic, 99]], [], 'Unknown'],
  ['without a verdict it asks again soon', [first, [traffic, 100]], round(100), 'Unknown'],
  ['one voter of two confirms the clock', [first, agrees], measured, 'Confirmed'],
  ['with a verdict it waits for a second', [first, agrees, [traffic, 999]], [], 'Confirmed'],
  ['and then asks again', [first, agrees, [traffic, 1_000]], round(1_000), 'Confirmed'],
  ['two voters outvote the clock', [first, ahead(n2), ahead(n3)], measured, 'Wrong'],
  ['a late answer does not count', [first, [answered(n2, 0, 500), 1_001]], [], 'Unknown'],
  ['an answer to a later question does not count', [first, [answered(n2, 20, 20), 10]], [], 'Unknown'],
  ['an answer that is not a number does not count', [first, [answered(n2, 0, NaN), 10]], [], 'Unknown'],
  ['a jump of the own clock shows without an answer', [first, agrees, [traffic, 20, 60_000]], [], 'Pending'],
  ['an answer lasts for 60 rounds', [first, agrees, ...silent(60)], round(60_000), 'Confirmed'],
  ['and no longer', [first, agrees, ...silent(61)], round(61_000), 'Unknown'],
  ['a question gets both times', [[asked(3), 7]], [tell(n2, { _tag: 'ClockAnswered', askedAt: 3, answeredAt: 7 })], 'Unknown'],
])('%s', (_, events, effects, verdict) => {
  expect(play(events)).toMatchObject({ effects, verdict })
})

const waited: ClockEvent = { _tag: 'Waited' }

it.each<[string, ReadonlyArray<Timed>, number, boolean]>([
  ['before its second timer', [first, [waited, 1]], 5, false],
  ['after two timers that were on time', [first, [waited, 3], [waited, 12]], 500, true],
  ['but not to a near server', [first, [waited, 1], [answered(n2, 0, 1), 2], [waited, 10]], 500, false],
  ['after a late first timer', [first, [waited, 10]], 500, false],
  ['after a late second timer', [first, [waited, 1], [waited, 13]], 500, false],
  ['while its next timer is not late', [first, [waited, 1], [waited, 10], [traffic, 100]], 103, true],
  ['while its next timer is late', [first, [waited, 1], [waited, 10], [traffic, 100]], 104, false],
  ['after the timer of an earlier round', [first, [traffic, 100], [waited, 100], [waited, 101]], 102, false],
])('an answer says whether its server is free, %s', (_, events, now, isFree) => {
  const answer = tell(n2, { _tag: 'ClockAnswered', askedAt: 3, answeredAt: now, ...(isFree && { isFree }) })
  expect(play([...events, [asked(3), now]]).effects).toEqual([answer])
})

it.each<[ReadonlyArray<number>, ReadonlyArray<NodeId>]>([
  [[4_000], []],
  [[4_001], [n2]],
  [[-4_001, 4_001], [n2]],
  [[4_001, 0], []],
])('after questions that are %j ms ahead, the far askers are %j', (times, farAskers) => {
  expect(play(times.map((askedAt) => [asked(askedAt), 0])).comparison.farAskers).toEqual(farAskers)
})
