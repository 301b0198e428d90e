import type { Reduced, ReduceOptions } from '../../../src/scan/code.js'

/** The parts of a definition that only its server uses. */
export interface ScanInternals<C, S, R> {
  readonly isJson: boolean
  readonly reduce: (state: S, command: C, options?: ReduceOptions<S>) => Reduced<S, R>
  /** Undefined: the result is the state. */
  readonly result: ((state: S, command: C, previous: S) => R) | undefined
}
