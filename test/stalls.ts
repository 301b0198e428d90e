const machine = performance

/** The most that the clock advances between two readings. That is well below an election timeout. */
const maxStepMs = 50

/**
 * Leaves the stalls of this process out of `performance.now()`, and so out of `realClock`, for the rest of a test file.
 * A busy machine then deposes no leader in this process, and ends no lease. Timeouts still fire when nothing answers,
 * and Jest's time limits stay real. A test that measures time, or that has servers in other processes, must not use it.
 */
export const ignoreStalls = (): void => {
  if (performance !== machine) return
  let readAt = machine.now()
  let nowMs = readAt
  const now = (): number => {
    const at = machine.now()
    nowMs += Math.min(at - readAt, maxStepMs)
    readAt = at
    return nowMs
  }
  // An idle process reads the clock too, so its time counts in full.
  setInterval(now, maxStepMs / 2).unref()
  Object.defineProperty(globalThis, 'performance', { value: { now, timeOrigin: machine.timeOrigin } })
}
