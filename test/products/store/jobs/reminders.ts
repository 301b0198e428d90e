import { deepEqual, ok } from 'node:assert/strict'
import * as t from 'io-ts'
import { type DueRun, slice, table } from '../../../../streams/store.js'
import type { SimulatedApp } from '../../../../streams/products/store/simulate/application.js'

/* The promises of `due` as the rules of an application. Odd seeds only deploy, and even seeds have all faults. */

const reminders = slice({
  name: 'reminders',
  initial: table<{ at: number | null }>().index('at'),
  reducers: (reducer) => ({
    set: reducer(t.type({ id: t.string, inMs: t.number }), (draft, { id, inMs }, { now }) => draft.set(id, { at: now + inMs })),
    cancelled: reducer(t.string, (draft, id) => void draft.delete(id)),
    sent: reducer(t.type({ id: t.string, at: t.number }), (draft, { id, at }, { now }) => {
      if (draft.get(id)?.at === at && at <= now) draft.set(id, { at: null })
    }),
  }),
})

const slices = { reminders }
type App = SimulatedApp<typeof slices>

const onlyDeploys = (seed: number): boolean => seed % 2 === 1

export const optionsOf = (seed: number) => {
  const times = { durationMs: 15_000, pauseMs: 400, eventuallyMs: 300_000 }
  if (onlyDeploys(seed)) return { ...times, faults: ['transfer', 'rollingRestart'] as const }
  return seed % 4 === 0 ? { ...times, faults: ['wrongClock', 'clockRate', 'crash', 'suspend'] as const } : { ...times, disasters: true }
}

const visit: NonNullable<App['users']>[string] = ({ dispatch, pick, random }) => {
  const id = `r${Math.floor(30 * random())}`
  return dispatch(random() < 0.1 ? reminders.cancelled(id) : reminders.set({ id, inMs: pick([-5_000, 0, 300, 2_000, 20_000])! })).outcome()
}

export const remindersOf = (seed: number) => (): App => {
  const broken: string[] = []
  /** The key of each time of each row. */
  const keys = new Map<string, string>()
  const sent = new Set<string>()

  const work = async ({ id, at, key }: DueRun<unknown>) => {
    const time = `${id} at ${at}`
    if (Date.now() < at) broken.push(`${time} ran early, at ${Date.now()}`)
    if ((keys.get(time) ?? key) !== key) broken.push(`${time} was repeated with another key`)
    if (new Set(keys.set(time, key).values()).size < keys.size) broken.push(`${time} has the key of another reminder`)
    if (onlyDeploys(seed) && sent.has(time)) broken.push(`a deployment has repeated ${time}`)
    if (Math.random() < 0.3) throw new Error('The mail service is down.')
    sent.add(time)
    await new Promise((resolve) => setTimeout(resolve, 3_000 * Math.random()))
    return reminders.sent({ id, at })
  }

  return {
    slices,
    replica: (store) =>
      store.due('remind', { rows: (state) => state.reminders, at: 'at', concurrency: 6, retryMs: { min: 500, max: 4_000 }, work }),
    users: { ann: visit },
    always: () => deepEqual(broken, []),
    eventually: (state) => ok(state.reminders.range('at').size === 0, 'a due row was forgotten'),
  }
}
