import type { VirtualScheduler } from '../../base/time/heapScheduler.js'
import type { PromiseWatch } from './promiseWatch.js'
import type { Spawn } from './serverProcess.js'

/*
 * A test is written once, as a generator of its runs. `playAtOnce` plays them synchronously, and `playAwaited` lets
 * promises resolve between their actions.
 */

/** Work that pauses after each action of its scheduler. */
export type Steps<A> = Generator<void, A, void>

/** One run of the code of a test, in both ways to play it. */
export interface ScenarioRun<A> {
  readonly atOnce: () => A
  readonly awaited: (scheduler: VirtualScheduler, promises: PromiseWatch, spawn: Spawn) => Steps<A>
}

/** Work that yields runs, and gets the result or the exception of each. */
export type Runs<A> = Generator<ScenarioRun<unknown>, A, unknown>

export function* resultOfRun<A>(run: ScenarioRun<A>): Runs<A> {
  return (yield run) as A
}

export const playAtOnce = <A>(runs: Runs<A>): A => {
  let next = runs.next()
  while (next.done !== true) {
    try {
      next = runs.next(next.value.atOnce())
    } catch (error) {
      next = runs.throw(error) // A generator that has thrown by itself throws this again.
    }
  }
  return next.value
}

export const withoutPauses = <A>(steps: Steps<A>): A => {
  let next = steps.next()
  while (next.done !== true) next = steps.next()
  return next.value
}

const maxActionsPerMs = 100_000

/** Runs all that is due up to `untilMs`. */
export function* stepsUntil(scheduler: VirtualScheduler, untilMs: number): Steps<void> {
  let actions = 0
  yield
  for (let before = 0; scheduler.step(untilMs); before = scheduler.now()) {
    actions = scheduler.now() === before ? actions + 1 : 0
    if (actions > maxActionsPerMs)
      throw new Error(`the time stands still at ${before} ms: a stream repeats without a delay, as interval(0) does`)
    yield
  }
  scheduler.moveTo(untilMs)
}
