import { expect, it } from '@jest/globals'
import { searchCopies } from './search.js'

it('the same seed gives the same run, also when machines are reverted', () => {
  const run = searchCopies(8, 'memory')
  expect(run.story.join()).toContain('of disk and memory')
  expect(searchCopies(8, 'memory')).toEqual(run)
})

it.each([6, 7, 8])('kills and cuts without copies raise no alarm, with seed %i', (seed) => {
  expect(searchCopies(seed, 'nothing')).toMatchObject({ violations: [], hasForked: false })
})
