import { describe, expect, it } from '@jest/globals'
import { lastValueFrom, toArray } from 'rxjs'
import { openArchive } from '../../../../streams/node.js'
import { base, begun, damaged, deleted, edited, entries, founded, renamed, segment, sinkWith, timeAt } from './recorded.js'

/* A leader of 0.4.0 gives its changes no time. These tests try all places for such changes, and all segments. */

const indexes = [founded, renamed, deleted]
const trueTimes = new Map(indexes.map((index) => [index, timeAt(index)]))
const between = (since: number, until: number) => [...trueTimes].filter(([, ms]) => since <= ms && ms <= until).map(([index]) => index)
const times = [begun, founded, renamed].map((index) => timeAt(index) + 1_000)
const subsetsOf = (items: number[]) => items.reduce<number[][]>((sets, item) => sets.flatMap((set) => [set, [...set, item]]), [[]])

const openAll = (untimed: number[], uploadDelayMs: number) => {
  const log = untimed.reduce((log, index) => edited(index, /,"now":\d+/, '', log), entries)
  const cutAt = (ends: number[]) => ends.map((end, at) => segment(ends[at - 1] ?? begun, end, log, timeAt(end) + uploadDelayMs))
  return Promise.all(subsetsOf(indexes.slice(0, -1)).map((cuts) => openArchive(sinkWith([base(begun), ...cutAt([...cuts, deleted])]))))
}

it('marks the state at a time if a slice may have been added only later', async () => {
  const extend = JSON.stringify({ _tag: 'Extend', version: 1, paths: ['prices'], initial: { prices: 9 }, tables: [] })
  const archive = await openArchive(sinkWith([base(begun), segment(begun, renamed, edited(founded, /.*/s, extend))]))
  expect(await archive.stateAt({ at: timeAt(begun) + 1 })).toMatchObject({ state: { prices: 9 }, isApproximate: true })
})

describe.each(subsetsOf(indexes).map((untimed) => [untimed]))('an archive whose entries %j have no time', (untimed) => {
  it.each([0, 5_000])('gives no later state, and marks an earlier one, if uploads take %i ms', async (delayMs) => {
    for (const archive of await openAll(untimed, delayMs))
      for (const at of times) {
        const { index, isApproximate } = await archive.stateAt({ at })
        const [included, truth] = [indexes.filter((one) => one <= index), between(0, at)]
        expect(included).toEqual(isApproximate ? truth.slice(0, included.length) : truth)
        expect(isApproximate).toBe(untimed.includes(included.at(-1)!) || untimed.includes(indexes[included.length]!))
      }
  })

  it('finds each command of a period, and marks any other one', async () => {
    for (const archive of await openAll(untimed, 5_000))
      for (const since of times) {
        const truth = between(since, since + 2_000)
        const changes = await lastValueFrom(archive.changes({ since, until: since + 2_000 }).pipe(toArray()))
        expect(changes.map(({ index }) => index)).toEqual(expect.arrayContaining(truth))
        expect(changes.filter(({ index, isApproximate }) => !isApproximate && !truth.includes(index))).toEqual([])
      }
  })
})

it('marks a state that is too late, because the clock of an upload was behind', async () => {
  const log = edited(renamed, /,"now":\d+/, '')
  const archive = await openArchive(sinkWith([base(begun), segment(begun, renamed, log, 0), segment(renamed, deleted, log)]))
  expect(await archive.stateAt({ at: timeAt(founded) })).toMatchObject({
    next: expect.stringContaining(`0${deleted}.`),
    isApproximate: true,
  })
})

it.each([
  ['has no time', [segment(begun, renamed, edited(founded, /,"now":\d+/, ''))], true],
  ['is damaged', [damaged(segment(begun, renamed))], true],
  ['is missing', [segment(founded, renamed)], true],
  ['has a time', [segment(begun, renamed)], false],
  ['has not come yet', [], false],
])('says whether a base may be older than its time, if the next change %s', async (_, segments, isApproximate) => {
  const archive = await openArchive(sinkWith([base(begun), ...segments]))
  expect(await archive.stateAt({ index: begun })).toMatchObject({ isApproximate })
})
