import * as t from 'io-ts'
import { answer, slice } from '../../../../streams/store.js'
import { ids, storeCluster } from '../../../products/store/cluster.js'
import type { Scenario } from './scenario.js'

const releaseOf = (initial: Record<string, number>) => ({
  shop: slice({
    name: 'shop',
    initial,
    reducers: (reducer) => ({
      removed: reducer(t.string, (all, key) =>
        answer(undefined, Object.fromEntries(Object.entries(all).filter(([other]) => other !== key))),
      ),
      reset: reducer(() => ({ sum: 0 })),
    }),
  }),
})

/** Releases drop a seed from `initial`, add a field beside a migration, and are rolled back. */
export const initialFields: Scenario = {
  name: 'initial fields',
  checks: ['initial fields'],
  run: (seed) => {
    const { shop } = releaseOf({ sum: 1, demo: 1 })
    const cluster = storeCluster({ shop }, { onTrouble: () => undefined, migrations: { 2: (state) => state } }, seed)
    cluster.startAll()
    cluster.run(2_000)
    for (const [version, initial, command] of [
      [1, { sum: 1 }, shop.removed('demo')],
      [2, { sum: 1, tax: 19 }, shop.removed('nothing')],
      [2, { sum: 1 }, shop.reset()],
      [2, { sum: 1, demo: 1 }, shop.removed('sum')],
    ] as const) {
      ids.forEach(cluster.crash)
      for (const id of ids) cluster.start(id, { version, slices: releaseOf(initial) })
      cluster.store('n1').dispatch(command)
      cluster.run(5_000)
    }
    const state = JSON.stringify(cluster.store('n1').getState().shop)
    return state === '{"tax":19}' ? [] : [{ check: 'initial fields', why: `the slice is ${state}` }]
  },
}
