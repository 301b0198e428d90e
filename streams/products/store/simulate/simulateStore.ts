import type { Queries } from '../../../../src/products/store/query/query.js'
import type { Authenticated } from '../serve/user.js'
import type { StateOf } from '../define/slice.js'
import type { AnyApp, AnySlices, SimulatedApp } from './application.js'
import type { SimulateStoreOptions } from './options.js'
import type { SimulatedStore } from './result.js'

/**
 * Runs an application under faults, in virtual time (docs/simulate-store.md). Its code is ordinary code, with promises,
 * timers, clocks and random numbers. `app` is called anew for each run, so make your fakes in it. Rejects with a
 * `SimulationError` that tells a shrunk story, or with `InvalidOption`. It needs Node.
 *
 * @example
 * await simulateStore(7, () => ({
 *   slices: { counter },
 *   users: { ann: ({ dispatch }) => dispatch(counter.added(2)).result() },
 *   always: (state) => state.counter % 2 === 0,
 * }))
 */
export const simulateStore = async <Slices extends AnySlices, Result extends Authenticated = boolean, Q extends Queries = Queries>(
  seed: number,
  app: () => SimulatedApp<Slices, Result, Q>,
  options: SimulateStoreOptions = {},
): Promise<SimulatedStore<StateOf<Slices>>> => {
  const { judge } = await import('./judge.js') // Other tests need not load replicas, pages and sockets.
  return (await judge(seed, app as unknown as () => AnyApp, options)) as SimulatedStore<StateOf<Slices>>
}
