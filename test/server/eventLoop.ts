import { createClock } from '../../streams/base/time/clock.js'

/**
 * An event loop that the test turns by hand. It has the order of Node: timers first, then input, then `soon`. Time
 * stands still unless the test moves it.
 */
export const eventLoop = ({ takesShare = false } = {}) => {
  let nowMs = 0
  let timers: { readonly dueMs: number; readonly task: () => void }[] = []
  let input: (() => void)[] = []
  let tasks: (() => void)[] = []
  const promises: (() => void)[] = []
  const run = (due: ReadonlyArray<() => void>): void =>
    due.forEach((task) => {
      task()
      while (promises.length > 0) promises.shift()!()
    })
  const promised = (task: () => void): void => void promises.push(task)
  const loop = {
    started: 0,
    clock: createClock({
      ...{ takesShare: () => takesShare, afterPromises: promised },
      now: () => nowMs,
      startTimer: (task, delayMs) => {
        loop.started++
        // Like Node, it counts from a cached time: a timer may be up to a millisecond early.
        const timer = { dueMs: Math.floor(nowMs) + delayMs, task }
        timers.push(timer)
        return () => {
          timers = timers.filter((other) => other !== timer)
        }
      },
      soon: (task) => {
        tasks.push(task)
      },
    }),
    pass: (ms: number) => {
      nowMs += ms
    },
    now: () => nowMs,
    /** Stands for the callback of a promise. */
    promised,
    /** Input arrives, and is read in the next phase. */
    arrive: (task: () => void) => {
      input.push(task)
    },
    turn: () => {
      const due = timers.filter(({ dueMs }) => dueMs <= nowMs)
      timers = timers.filter(({ dueMs }) => dueMs > nowMs)
      run(due.map(({ task }) => task))
      const arrived = input
      input = []
      run(arrived)
      const soon = tasks
      tasks = []
      run(soon)
    },
    waitsFor: () => ({ timers: timers.length, tasks: tasks.length }),
  }
  return loop
}
