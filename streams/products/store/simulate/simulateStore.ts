import type { Queries } from '../../../../src/products/store/query/query.js'
import type { Authenticated } from '../serve/user.js'
import type { StateOf } from '../define/slice.js'
import type { AnyApp, AnySlices, SimulatedApp } from './application.js'
import type { SimulateStoreOptions } from './options.js'
import type { SimulatedStore } from './result.js'

/**
 * Runs an application under faults, in virtual time (docs/testing-a-store.md#the-whole-application-under-faults). Its
 * code is ordinary code, with promises, timers, clocks and random numbers. `app` is called anew for each run, so make
 * your fakes in it. Rejects with a `SimulationError` that tells a shrunk story, or with `InvalidOption`. It needs Node.
 *
 * Each replica, page and user has its own time and random numbers. Other code, such as the test runner, keeps the real
 * ones.
 *
 *  - Timers: the globals, `node:timers`, `node:timers/promises` and `AbortSignal.timeout`. They preserve an
 *    `AsyncLocalStorage`. The timers of a killed replica never fire, not even those that it has set inside your fakes.
 *  - Clocks: `Date`, `Temporal.Now`, `Intl.DateTimeFormat`, `performance.now`, `process.hrtime` and `process.uptime`.
 *  - Random numbers: `Math.random`, and the random bytes, integers and UUIDs of `crypto` and `node:crypto`.
 *
 * Three things escape the simulation, and can fail the rule `repeatable`:
 *
 *  - a library that pools random bytes, as nanoid does;
 *  - under jest, a function that you import by name from `node:crypto`;
 *  - `throttle` of `node:util`, which reads a clock inside of Node. Use `throttleTime` of RxJS instead.
 *
 * With every fifth seed, the replicas are 40 ms apart, as in several regions. If a promise rejects and no code awaits
 * it, your test runner reports that, without the story.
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
