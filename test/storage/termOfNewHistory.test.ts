import { expect, it } from '@jest/globals'
import { logIndex, maxClockTerm, maxTerm, maxTermLead, term } from '../../src/raft/ids.js'
import { isContradicted, positionIn, statePosition } from '../../streams/server/changes/position.js'
import { termOfNewHistory } from '../../streams/storage/recoveredTerm.js'
import { follower } from '../raft/servers.js'

const now = Date.UTC(2027, 0, 1)
const ofClock = (now - Date.UTC(2026, 0, 1)) * 64

it('a new history takes its term from the clock, so a later restore of one backup has a higher one', () => {
  const terms = Array.from({ length: 100 }, (_, ms) => termOfNewHistory(term(9_000), `cluster-${ms}`, now + ms))
  expect(terms.map((T) => Math.floor((T - ofClock) / 64))).toEqual(terms.map((_, ms) => ms))
})

it.each([
  ['is behind its source', ofClock + 1_000, now],
  ['is before 2026', 9_000, 0],
  ['is absurd', 9_000, Date.UTC(2200, 0, 1)],
])('the term leaps by 2³⁰ if the clock %s', (_, last, wallMs) => {
  const leaps = ['a', 'b'].map((name) => termOfNewHistory(term(last), name, wallMs) - last)
  expect([leaps.map((leap) => Math.floor(leap / 2 ** 30)), leaps[0] === leaps[1]]).toEqual([[1, 1], false])
})

it('new servers can follow it, however high a stranger has pushed the old terms', () => {
  expect(termOfNewHistory(term(maxTerm), 'a', now)).toBeLessThan(maxClockTerm + maxTermLead)
})

it.each([
  ['the same term of 13 digits', ofClock, ofClock, false],
  ['another term of 13 digits', ofClock, ofClock + 1, true],
  ['a term that release 0.8.0 has written as 2³¹', 2 ** 31, 2 ** 31 + 1_500_000, false],
  ['a term that a recovery has lowered since', 2 ** 40, 2 ** 31, false],
])('a position with %s', (_, inPosition, inLog, isOther) => {
  expect(isContradicted(positionIn(statePosition(logIndex(1), inPosition)), follower({ log: [inLog] }).log)).toBe(isOther)
})
