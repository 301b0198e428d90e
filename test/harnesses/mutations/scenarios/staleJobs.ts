import { deepEqual } from 'node:assert/strict'
import * as t from 'io-ts'
import { merge, mergeMap, timer } from 'rxjs'
import { slice, table } from '../../../../streams/store.js'
import type { SimulatedApp } from '../../../../streams/products/store/simulate/application.js'
import { resolvedOptions } from '../../../../streams/products/store/simulate/checkOptions.js'
import { runOnce } from '../../../../streams/products/store/simulate/run.js'
import type { Scenario } from './scenario.js'

/** Its reducers trust their jobs, and only note a command that has come too late. */
const holds = slice({
  name: 'holds',
  initial: { rows: table<{ until: number }>().index('until'), token: 0, late: null as string | null },
  reducers: (reducer) => ({
    held: reducer(t.string, ({ rows }, id, { now }) => rows.set(id, { until: now + 60 })),
    expired: reducer(t.type({ id: t.string, at: t.number }), (draft, { id, at }) => {
      if (draft.rows.get(id)?.until !== at) draft.late = 'an expiry has reached a renewed hold'
      draft.rows.delete(id)
    }),
    polled: reducer(t.number, (draft, token) => {
      if (token < draft.token) draft.late = 'a deposed leader has overwritten its successor'
      draft.token = token
    }),
  }),
})

const slices = { holds }
const hold: NonNullable<SimulatedApp<typeof slices>['users']>[string] = ({ dispatch }) => dispatch(holds.held('seat')).outcome()

const app = (): SimulatedApp<typeof slices> => ({
  slices,
  replica: (store) =>
    merge(
      store.due('expire', { rows: (state) => state.holds.rows, at: 'until', work: ({ id, at }) => holds.expired({ id, at }) }),
      store.schedule('poll', { everyMs: 100 }, ({ token, signal }) =>
        timer(80).pipe(mergeMap(() => store.dispatch(holds.polled(token), { signal }))),
      ),
    ),
  users: { ann: hold, ben: hold },
  always: (state) => deepEqual(state.holds.late, null),
})

/** Jobs in `simulateStore` whose commands race with renewals, and with the next leader. */
export const staleJobs: Scenario = {
  name: 'stale jobs',
  checks: ['rule of an application'],
  run: async (seed) => {
    const { failure } = await runOnce(
      seed,
      app as never,
      resolvedOptions({ durationMs: 15_000, pauseMs: 150, faults: ['isolate', 'leaderInMinority', 'transfer'] }),
    )
    return failure === null ? [] : [{ check: 'rule of an application', why: `${failure.rule}: ${failure.message}` }]
  },
}
