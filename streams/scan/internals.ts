import type { Reduced, ReduceOptions } from '../../src/scan/code.js'
import type { Storing } from './storing.js'

/** The parts of a definition that only its server uses. */
export interface ScanInternals<C, S, R> {
  readonly storing: Storing<S>
  readonly reduce: (state: S, command: C, options?: ReduceOptions<S>) => Reduced<S, R>
  /** Undefined: the result is the state. */
  readonly result: ((state: S, command: C, previous: S) => R) | undefined
}
