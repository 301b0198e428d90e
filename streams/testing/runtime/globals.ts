import { syncBuiltinESMExports } from 'node:module'
import nodeTimers from 'node:timers'
import { Subscription } from 'rxjs'
import { isSimulated } from '../../base/asyncContext.js'
import { clocks } from './clocks.js'
import { running } from './process.js'
import { randomness } from './randomness.js'
import { output, realWork } from './realWork.js'
import { type Callback, replace, replaceValue, type Undo } from './replace.js'
import { timers } from './timers.js'

/*
 * The clocks, timers and random numbers that ordinary code uses. Each call is answered for the simulated process that
 * makes it, and any other caller gets the real thing, such as the test runner. Libraries of fake timers have one clock
 * for all callers, so they can neither end a process nor give it a wrong time.
 */

const ofBrowsers = (): ReadonlyArray<Undo> =>
  ['indexedDB', 'IDBKeyRange', 'navigator', 'BroadcastChannel', 'addEventListener', 'removeEventListener'].map((name) =>
    replaceValue(globalThis, name, ({ globals }) => globals[name]),
  )

/** A simulated server must not leave the async context that names its process. */
const keptContexts = (): ReadonlyArray<Undo> => [replaceValue(globalThis, isSimulated, () => true)]

/** The fakes of sinon, and so those of jest and vitest, have their clock as a field. */
const isOfSinon = (fake: unknown): boolean => typeof fake === 'function' && 'clock' in fake

/** Fakes of these two would wait for a clock that stands still. */
const fakedTicks = (): ReadonlyArray<Undo> =>
  (
    [
      [globalThis, 'queueMicrotask'],
      [process, 'nextTick'],
    ] as const
  )
    .filter(([object, name]) => isOfSinon(Reflect.get(object, name)))
    .map(([object, name]) =>
      replace(object, name, (_, work: Callback, ...args: unknown[]) => void Promise.resolve().then(() => work(...args))),
    )

/**
 * sinon and `mock.timers` of `node:test` put their fakes into Node's own modules. They would stop the run, and
 * `syncBuiltinESMExports` would leave them in the imports of all later tests.
 */
const refuseMockedTimers = (tool: string): void => {
  const found = [nodeTimers.setTimeout, nodeTimers.setInterval, nodeTimers.setImmediate]
  const refusal = (remedy: string): Error =>
    new Error(`${tool} has its own clocks, and Node's timers are mocked. Call ${remedy} before it.`)
  if (found.some(isOfSinon)) throw refusal('`clock.restore()` of sinon, or `useRealTimers()`,')
  if (found.some(({ name }) => name.startsWith('bound '))) throw refusal('`mock.timers.reset()`')
}

let runs = 0
let installed = Subscription.EMPTY

/** Puts everything back after the last of the runs that overlap, also after a throw. */
export const withSimulatedGlobals = async <T>(run: () => Promise<T>, tool = 'simulateStore'): Promise<T> => {
  refuseMockedTimers(tool)
  try {
    if (runs++ === 0) {
      installed = new Subscription(() => running.disable())
      for (const install of [timers, fakedTicks, clocks, randomness, output, ofBrowsers, keptContexts, realWork])
        for (const undo of install()) installed.add(undo)
      installed.add(syncBuiltinESMExports)
      syncBuiltinESMExports()
    }
    return await run()
  } finally {
    if (--runs === 0) installed.unsubscribe()
  }
}
