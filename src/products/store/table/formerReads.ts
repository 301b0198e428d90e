import { type Check, must, text } from '../../../options/checks.js'
import type { TimeSliced } from '../../../timeSlices.js'
import { supports } from '../../../values/formats.js'

/*
 * Before format 4 a table refused fewer searches, had other cursors and messages, and had no property `rows`. The
 * entries of that time must end as they did. Their reducers and migrations may read any table, also one that they make,
 * so no argument can carry the format, and a module variable does.
 */

/** The rules under which the code of an entry reads tables. */
export interface ReadRules {
  readonly logFormat: number
  /** True for a migration of a release in which an index had no entries with a null. */
  readonly missesNulls?: boolean
}

let inForce: ReadRules | null = null

/** True while code runs for an entry of such a format. */
export const hasFormerReads = (): boolean => inForce !== null && !supports(inForce, 'strictSearches')

/** True while no search finds a row with a null. */
export const missesNulls = (): boolean => hasFormerReads() || inForce?.missesNulls === true

const formerText = must('a text', (value) => typeof value === 'string')

/** Checks an argument of a table. Under a former format each replica stores the message, so its wording stays. */
export const checkString: Check = (name, value) => (hasFormerReads() ? formerText : text)(name, value)

/** Runs the code of an application for an entry of this format. */
export const runUnderFormat = <T>(rules: ReadRules, run: () => T): T => {
  const outer = inForce
  inForce = rules
  try {
    return run()
  } finally {
    inForce = outer
  }
}

/** The same for work in time slices. */
export function* runSlicedUnderFormat<T>(rules: ReadRules, work: TimeSliced<T>): TimeSliced<T> {
  for (;;) {
    const step = runUnderFormat(rules, () => work.next())
    if (step.done === true) return step.value
    yield
  }
}
