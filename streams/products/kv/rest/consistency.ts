import { either } from 'fp-ts'
import type { ReadOptions } from '../../../sinks/reads.js'
import type { BadText } from '../url.js'

export type Consistency = Required<ReadOptions>['consistency']

const all: ReadonlyArray<Consistency> = ['linearizable', 'lease', 'stale']

/** The consistency that a query names. Without a name it is linearizable. */
export const consistencyIn = (name = 'linearizable'): either.Either<BadText, Consistency> =>
  either.fromNullable('consistency is linearizable, lease or stale.')(all.find((one) => one === name))
