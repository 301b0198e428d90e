import { expect, it } from '@jest/globals'
import { poisoned } from './poison.js'

const rows = (count: number) => Object.fromEntries(Array.from({ length: count }, (_, i) => [`r${i}`, 0]))

it('a row that ends its holders is named, counted and paused, while the others go on', () => {
  const { set, run, runs, ended, lines } = poisoned(({ id, attempt }) => id === 'x' && attempt < 4)
  set({ x: 1, y: 2 })
  run(8_000)
  expect([runs.join(), ended('Paused'), ended('Done')]).toEqual(['x1,y1,x1,y1,x2,y2', ['x'], ['y']])
  expect(lines.filter((line) => line.includes('paused'))).toEqual([expect.stringMatching(/row "x" is paused for 10 s, because 2 holders/)])
  run(10_000)
  expect([runs.slice(6), lines.at(-1)]).toEqual([['x3'], expect.stringContaining('paused for 20 s')])
  run(20_000)
  expect([runs.slice(7), ended('Done')]).toEqual([['x4'], ['y', 'x']])
})

it('a pause lasts across holders, and does not begin anew', () => {
  const { set, run, runs, leader } = poisoned(({ attempt }) => attempt < 3)
  set({ x: 1 })
  for (let i = 0; i < 4; i++) {
    run(3_500)
    expect(runs).toHaveLength(i < 3 ? 3 : 4)
    leader().raft.transferLeadership()
  }
})

it('a row that one kill has cut off is not paused, also if its run was noted', () => {
  const { set, run, runs, kill, leader, ended } = poisoned(() => false, { workMs: 2_000 })
  set({ a: 0 })
  for (let i = 0; i < 2; i++) {
    run(1_500)
    kill(leader().id)
  }
  run(4_000)
  expect([runs, ended('Paused'), ended('Done')]).toEqual([['a1', 'a1', 'a2'], [], ['a']])
})

it('a run that hand-overs cut off is not counted', () => {
  const { set, run, runs, kill, leader } = poisoned(() => false, { workMs: 50_000 })
  set({ a: 0 })
  run(100)
  kill(leader().id)
  for (let i = 0; i < 3; i++) {
    run(1_500)
    leader().raft.transferLeadership()
  }
  expect(runs).toEqual(['a1', 'a1', 'a1', 'a1'])
})

it.each([
  ['no change of the holder', 0],
  ['a hand-over', 0],
  ['a kill', 8],
])('forty runs with %s cost %i notes', (loss, count) => {
  const { set, run, kill, leader, notes, ended } = poisoned(() => false)
  set(rows(40))
  run(100)
  if (loss === 'a hand-over') leader().raft.transferLeadership()
  if (loss === 'a kill') kill(leader().id)
  run(8_000)
  expect([ended('Done').length, notes.size]).toEqual([40, count])
})
