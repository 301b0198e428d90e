import type { SchedulerLike } from 'rxjs'
import { withSimulatedGlobals } from '../runtime/globals.js'
import { Process, running } from '../runtime/process.js'
import { drive, Time } from '../runtime/time.js'
import { Story } from '../runtime/story.js'
import type { Method } from '../patches.js'
import { PromiseWatch } from './promiseWatch.js'
import type { ScenarioRun, Runs } from './runs.js'
import { patchRxjsTime } from './rxjsTime.js'

/** Tests take turns, because each must find RxJS as it has left it when it takes its patches back. */
let lastTest: Promise<unknown> = Promise.resolve()

/** Plays each run on the processes of `simulateStore`, with their promises, timers, clocks and random numbers. */
export const playAwaited = <A>(runs: Runs<A>): Promise<A> => {
  const playAll = async (): Promise<A> => {
    let next = runs.next()
    while (next.done !== true) next = await playRun(next.value).then(runs.next.bind(runs), runs.throw.bind(runs))
    return next.value
  }
  const test = lastTest.then(() => withSimulatedGlobals(playAll, 'An awaited marble test'))
  lastTest = test.catch(() => undefined)
  return test
}

/** A diagram prints no story, so warnings go to the console. */
class UntoldStory extends Story {
  override warn(_who: string, warning: string): void {
    // eslint-disable-next-line no-restricted-syntax -- this passes on a call of the console, as it was made
    running.run(undefined, () => console.warn(warning))
  }
}

const clockOfCaller: SchedulerLike = {
  now: () => running.getStore()!.gate.now(),
  schedule: (work: never, delay?: number, state?: never) => running.getStore()!.gate.schedule(work, delay, state),
}

/** Lets each action run in the process that has scheduled it, as the timers of Node do. */
const keepCallers = (scheduler: SchedulerLike): void => {
  const schedule = scheduler.schedule.bind(scheduler)
  scheduler.schedule = (work: Method, delay?: number, state?: never) => {
    const caller = running.getStore()
    function inCaller(this: unknown, now?: unknown): void {
      running.run(caller, () => work.call(this, now))
    }
    return schedule(inCaller, delay, state)
  }
}

const playRun = async (run: ScenarioRun<unknown>): Promise<unknown> => {
  const time = new Time()
  const story = new UntoldStory(time)
  // Every run has the same seed, so that the diagram of a counterexample is enough to repeat it.
  const shared = { seed: 1, time, story, startsAt: 0 }
  const processes: Process[] = []
  const spawn = (name: string): Process => {
    processes.push(new Process(name, shared, { start: processes.length }))
    return processes.at(-1)!
  }
  const test = spawn('the test')
  const isOfRun = (): boolean => running.getStore()?.run === shared
  const promises = new PromiseWatch(time.application)
  const steps = run.awaited(time.application, promises, spawn)
  keepCallers(time.application)
  let next: IteratorResult<void, unknown> | undefined

  const undos = [...patchRxjsTime(clockOfCaller, isOfRun), ...promises.patch(isOfRun)]
  await drive(() => {
    test.enter(() => (next = story.failure === null ? steps.next() : steps.return(undefined)))
    return next?.done !== true
  })
  for (const process of processes) process.end()
  for (const undo of undos) undo()

  if (story.failure === null) return next?.value
  const { rule, atMs, message, cause } = story.failure
  throw rule === 'no throw' ? cause : new Error(`The rows cannot be checked: at ${atMs} ms ${message}`, { cause })
}
