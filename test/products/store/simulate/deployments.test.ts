import { describe, expect, it } from '@jest/globals'
import { slice } from '../../../../streams/store.js'
import type { SimulatedUser } from '../../../../streams/products/store/simulate/application.js'
import { simulateStore } from '../../../../streams/testing.js'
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

describe('a new reducer that writes the new meaning into the former state', () => {
  const timesWith = (factor: number, note: string) =>
    slice({
      name: 'times',
      initial: { spent: 0, note: '' },
      reducers: (reducer) => ({
        worked: reducer((draft, _, { version }) => {
          draft.spent += Math.ceil(Math.random() * 9) * (version < 2 ? factor : 60)
          draft.note = note
        }),
      }),
    })
  const times = timesWith(1, 'old')
  const run = (factor: number, changedReducers: ReadonlyArray<string> = []) =>
    simulateStore(
      1,
      () => ({
        slices: { times: timesWith(factor, 'new') },
        version: 2,
        migrations: {
          2: (state) => ({ times: { ...(state['times'] as object), spent: 60 * (state['times'] as { spent: number }).spent } }),
        },
        previous: { slices: { times }, changedReducers },
        users: { ann: ({ dispatch }) => dispatch(times.worked()).result() },
      }),
      { faults: [], durationMs: 1_100, maxShrinkRuns: 0 },
    )

  it('fails the run, and the message names the part', async () => {
    await expect(run(60)).rejects.toThrow(/\(previous reducers\).*the migration changes times\.spent[^]*times\.spent: \d → \d+0\n/)
  })

  it('passes if the application names it', () => run(60, ['times/worked']).then(({ commands }) => expect(commands).toBeGreaterThan(0)))

  it('fails the run if it has not read `version`, although it is as it was and the application names it', async () => {
    const till = slice({ name: 'till', initial: 0, reducers: (reducer) => ({ paid: reducer((sum) => sum + 1) }) })
    const app = () => ({
      slices: { till },
      version: 2,
      migrations: { 2: (state: Record<string, unknown>) => ({ till: 100 * Number(state['till']) }) },
      previous: { slices: { till }, changedReducers: ['till/paid'] },
    })
    const users = { ann: ({ dispatch }: SimulatedUser<{ till: number }>) => dispatch(till.paid()).result() }
    const run = simulateStore(1, () => ({ ...app(), users }), { faults: [], durationMs: 1_100, maxShrinkRuns: 0 })
    await expect(run).rejects.toThrow(/\(previous reducers\).*would end as NotInForce.*read `version` in the reducer/)
  })

  it('passes with its branch, although it is random and differs in a part that stays', async () => {
    expect((await run(1)).state.times.spent % 60).toBe(0)
  })
})
