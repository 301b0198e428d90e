import { expect, it } from '@jest/globals'
import { simulateStore } from '../../streams/testing.js'
import { tillOf } from './till.js'

const options = { faults: ['deploy'], durationMs: 2_000, maxShrinkRuns: 0 } as const

it('the operator deploys, goes back, and keeps old pages open and offline', async () => {
  const { story } = await simulateStore(11, tillOf(11), { plan: [['deploy', 500, 0, 14]], durationMs: 2_000 })
  for (const told of [
    'a migration that throws',
    'deploys the previous release',
    'is offline',
    'loads the new page',
    'made for another version',
  ])
    expect(story.join('\n')).toContain(told)
}, 120_000)

it('a migration of the application that throws fails the run with its reason', async () => {
  const throwing = (): never => {
    throw new Error('A row has no price.')
  }
  const { slices, version, previous } = tillOf(1)()
  const app = () => ({ slices, version: version!, migrations: { 2: throwing }, previous: { slices: previous!.slices } })
  await expect(simulateStore(1, app, options)).rejects.toThrow('A row has no price.')
}, 120_000)

it('old pages need a visit for each user', async () => {
  const app = tillOf(1)()
  await expect(simulateStore(1, () => ({ ...app, previous: { ...app.previous!, users: {} } }))).rejects.toThrow('previous.users: must have')
})
