/**
 * rxraft/testing: tools for tests of programs that use rxraft. They need no test framework. All but `simulateStore`,
 * `marblesAsync` and `searchMarblesAsync` also run in browsers.
 *
 * @module rxraft/testing
 */
export type { SimulatedApp, SimulatedRelease, SimulatedServe, SimulatedUser } from './products/store/simulate/application.js'
export type { Authenticated } from './products/store/serve/user.js'
export type { PlannedStoreFault, SimulateStoreOptions, StoreFaultName } from './products/store/simulate/options.js'
export { type SimulatedStore, SimulationError, type StoreRule } from './products/store/simulate/result.js'
export { simulateStore } from './products/store/simulate/simulateStore.js'
export { marblesAsync, searchMarblesAsync } from './testing/scenario/awaitedMarbles.js'
export * from './testingInBrowsers.js'
