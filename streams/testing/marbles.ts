import { type RunHelpers, TestScheduler } from 'rxjs/testing'
import { type Frames, rowsOf } from './marbleText.js'
import { synchronous } from './synchronous.js'

/** The helpers of a marble test: those of RxJS, and `scheduler`, for every option of that name. */
export interface MarbleHelpers extends RunHelpers {
  /** Virtual time: one character of a row is one millisecond. Promises do not resolve in it. */
  readonly scheduler: TestScheduler
}

/**
 * Runs a marble test at once. If the two sides differ, it throws an `Error` that shows both as rows of marbles. It
 * compares values as text, so two values of the same shape are equal. `run` must not be async.
 */
export const inVirtualTime = (run: (helpers: MarbleHelpers) => void): void => {
  const scheduler = new TestScheduler((actual: Frames, expected: Frames) => {
    const rows = rowsOf({ expected, actual })
    if (rows.expected !== rows.actual) {
      throw new Error(`The streams differ:\n  expected  ${rows.expected}\n  actual    ${rows.actual}${rows.where}`)
    }
  })
  scheduler.run((helpers) => synchronous('run', run)({ ...helpers, scheduler }))
}
