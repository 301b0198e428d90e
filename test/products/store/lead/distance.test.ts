import { expect, it } from '@jest/globals'
import { type Distance, longRoundTripTo, unknownDistance, withRoundTrip } from '../../../../src/products/store/lead/distance.js'

const after = (roundTrips: ReadonlyArray<number>, wasFree = true): Distance =>
  roundTrips.reduce((distance, ms) => withRoundTrip(distance, ms, wasFree), unknownDistance)

const to = (distance: Distance): number => longRoundTripTo('far', [['far']], () => distance)

it.each([
  ['three further ones confirm the first', [44, 40, 43, 41], 40],
  ['two do not', [40, 40, 40], 0],
  ['a stall in between changes nothing', [40, 40, 300, 40, 40], 40],
  ['a slow first one is forgotten', [200, 40, 40, 40, 40], 40],
  ['a much shorter one begins anew', [80, 80, 80, 80, 40], 0],
  ['one short one shows for ever that the voter is near', [1, 40, 40, 40, 40, 40], 0],
  ['zones are near', [9, 9, 9, 9, 9], 0],
  ['those of a full link differ too much', [35, 90, 20, 61, 48, 77, 12, 83], 0],
])('of the round trips to a voter, %s', (_, roundTrips, expected) => {
  expect(to(after(roundTrips))).toBe(expected)
})

it('the round trips of a busy server confirm nothing', () => {
  expect(to(after([40, 40, 40, 40, 40], false))).toBe(0)
})

it.each([
  ['a leader with a near follower', 'a', { b: 1, c: 80 }, 0],
  ['a leader with far followers', 'a', { b: 40, c: 80 }, 40],
  ['a follower beside a far leader', 'c', { b: 1, c: 80 }, 80],
  ['a leader of five with one near follower', 'a', { b: 1, c: 40, d: 40, e: 80 }, 40],
])('the round trip of %s', (_, leader, others: Record<string, number>, expected) => {
  const distanceTo = (id: string) => (id in others ? after(Array<number>(4).fill(others[id]!)) : unknownDistance)
  expect(longRoundTripTo(leader, [['a', ...Object.keys(others)]], distanceTo)).toBe(expected)
})
