import { expect, it } from '@jest/globals'
import { dueIndex, type Mark, marked } from '../../../src/raft/autopilot/evidence.js'
import type { Server } from '../../../src/raft/state/server.js'
import { follower } from '../servers.js'

/** The commitIndex and the length of the log at a time. */
type History = (now: number) => readonly [commit: number, length: number]

const serverOf = ([commit, length]: ReturnType<History>): Server => follower({ commit, log: Array.from({ length }, () => 1) })

const marksUntil = (end: number, history: History): ReadonlyArray<Mark> =>
  Array.from({ length: end / 250 + 1 }, (_, i) => 250 * i).reduce<ReadonlyArray<Mark>>(
    (marks, now) => marked(marks, serverOf(history(now)), now),
    [],
  )

const oneASecond: History = (now) => [Math.floor(now / 1_000), Math.floor(now / 1_000) + 1]

it.each<[string, History, number, number]>([
  ['nothing newer than the start in the first ten seconds', oneASecond, 9_750, 1],
  ['the log of a restarted replica, as far as it is committed', (now) => [now < 1_000 ? 0 : 7, 8], 2_000, 7],
  ['what was committed ten seconds ago', oneASecond, 30_250, 20],
  ['the whole log of an idle cluster', () => [5, 5], 30_000, 5],
  ['no entry that has just been appended after a rest', (now) => [5, now < 29_000 ? 5 : 6], 30_000, 5],
  ['an entry that has waited ten seconds for its commit', (now) => [5, now < 19_000 ? 5 : 8], 30_000, 6],
  ['no entry that has been removed since', (now) => [5, now < 29_000 ? 8 : 5], 30_000, 5],
])('a voter must have stored %s', (_, history, now, index) => {
  expect(dueIndex(marksUntil(now, history), serverOf(history(now)), now)).toBe(index)
})

it('the marks are bounded', () => expect(marksUntil(60_000, oneASecond)).toHaveLength(21))
