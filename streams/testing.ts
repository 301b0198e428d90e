/**
 * rxraft/testing: tools for tests of programs that use rxraft. They need no test framework. All but `simulateStore`,
 * `marblesAsync` and `searchMarblesAsync` also run in browsers.
 *
 * @module rxraft/testing
 */
export type { SimulatedApp, SimulatedRelease, SimulatedServe, SimulatedUser } from './testing/app/application.js'
export type { Authenticated } from './store/serve/user.js'
export type { PlannedStoreFault, SimulateStoreOptions, StoreFaultName } from './testing/app/options.js'
export { type SimulatedStore, SimulationError, type StoreRule } from './testing/app/result.js'
export { simulateStore } from './testing/app/simulateStore.js'
export { marblesAsync, searchMarblesAsync } from './testing/scenario/awaitedMarbles.js'
export * from './testingInBrowsers.js'
