import { expect, it } from '@jest/globals'
import { query, slice } from '../../../../streams/store.js'
import { type SimulatedApp, simulateStore, type SimulateStoreOptions } from '../../../../streams/testing.js'

/* The known mistakes of queries show in chat.ts. These are the mistakes of an application. */

const counter = slice({ name: 'counter', initial: 0, reducers: (reducer) => ({ added: reducer((sum) => sum + 1) }) })
const slices = { counter }
type App = SimulatedApp<typeof slices, string>
type Visit = NonNullable<App['users']>[string]
type Sum = NonNullable<NonNullable<App['serve']>['queries']>[string]

const looking: Visit = async ({ dispatch, query }) => {
  await dispatch(counter.added()).result()
  await query('sum')
}

const run = (sum: Partial<Pick<Sum, 'allow' | 'select'>>, ann = looking, options: SimulateStoreOptions = {}) => {
  const queries = { sum: query({ allow: () => true, select: (state: { counter: number }) => state.counter, ...(sum as object) }) }
  const serve = { authenticate: (token: string | null) => token!, view: () => ({}), mayDispatch: () => true, queries }
  const app: App = { slices, serve, users: { ann } }
  return simulateStore(1, () => app, { faults: [], durationMs: 2_000, maxShrinkRuns: 0, ...options })
}

it('a visit follows its query at each page that replaces its own', async () => {
  let shown: unknown[] = []
  const ann: Visit = async ({ dispatch, query$, signal }) => {
    shown = []
    query$('sum').subscribe(({ _tag, value }) => shown.push(value ?? _tag))
    while (!signal.aborted) await Promise.allSettled([dispatch(counter.added()).result()])
    await dispatch(counter.added()).result()
  }
  const { state } = await run({}, ann, { visits: 1, pauseMs: 1, plan: [['reload', 1_000, 1, 1]] })
  expect([shown.filter((one) => one === 'Loading').length, shown.at(-1)]).toEqual([2, state.counter])
})

it('a query that is denied only ends the visit', async () => {
  const { state } = await run({ allow: () => false })
  expect(state.counter).toBeGreaterThan(1)
})

it.each<[string, string, Parameters<typeof run>]>([
  ['pages show their queries', 'shows a wrong result of ["sum"]', [{ select: () => Math.random() }]],
  ['no throw', 'the query sum threw', [{ select: () => JSON.parse('{') as unknown }]],
  ['no throw', 'needs `allow`', [{ allow: undefined }]],
  ['no throw', 'must have the query total', [{}, ({ query }) => query('total')]],
])('fails as "%s": %s', async (rule, message, given) => {
  await expect(run(...given)).rejects.toMatchObject({ rule, message: expect.stringContaining(message) })
})
