import { kindOf } from '../../../../src/options/kind.js'
import { millisecondsOf } from '../../../../src/options/time.js'
import type { TickAfter } from '../../../../src/products/store/log/plans.js'
import { failureText } from './runs.js'

/** A `next` that fails is asked again and again, so its failures are logged only this often. */
const reportEveryMs = 3_600_000

/** The option `next` of a schedule as a function that never throws. It reports an error or a wrong answer. */
export const ownPlanOf = (
  name: string,
  next: (afterMs: number) => unknown,
  now: () => number,
  onTrouble: (message: string) => void,
): TickAfter => {
  let reportedAt = -Infinity
  const fail = (ms: number, how: string): null => {
    if (now() - reportedAt < reportEveryMs) return null
    reportedAt = now()
    onTrouble(`The schedule ${JSON.stringify(name)} may miss ticks, because its \`next\` has failed for the time ${ms}: ${how}`)
    return null
  }
  return (ms) => {
    try {
      const given = next(ms)
      if (given === null) return Infinity
      const at = millisecondsOf(given)
      if (Number.isFinite(at) && at > ms) return at
      return fail(
        ms,
        `it gave ${Number.isNaN(at) ? kindOf(given) : at}. Return null, or a later time than its argument: milliseconds, a Date or an Instant.`,
      )
    } catch (error) {
      return fail(ms, failureText(error))
    }
  }
}
