import type { Checked, ReduceOptions } from '../../src/scan/code.js'
import { freezeState } from '../../src/scan/freezing.js'
import { bytesOf } from '../../src/scan/replica.js'
import { copyMutableParts } from './mutableParts.js'
import { unlessRefused } from './roundTrip.js'
import { type ReducerRun, runReducer } from './runReducer.js'
import type { Storing } from './storing.js'
import { writeChange } from './writeChange.js'

interface Definition<S, C> {
  readonly reducer: (draft: never, command: C) => unknown
  readonly seed: S
  readonly storing: Storing<S>
}

/** Runs the reducer, and checks and freezes its state. `previous` stays as it is, whatever the reducer does. */
export const nextState = <S, C>(
  definition: Definition<S, C>,
  previous: S,
  command: C,
  options: ReduceOptions<S>,
): ReducerRun<S, C> & { readonly checked: Checked<S> | undefined } => {
  const { storing } = definition
  const { checked } = options
  const run = storing.isJson ? runReducer(definition, previous, command, options) : runSafely(definition, previous, command, options)
  if (checked !== undefined && !storing.isJson) {
    const written = writeChange(storing, checked, run.next)
    return { ...run, next: written.state, checked: written }
  }
  const next = freezeState(storing.roundTrip(run.next, previous, options.isUnlogged), previous)
  return { ...run, next, checked: checked && { state: next, stored: next, carries: false } }
}

/** The reducer gets the state's own `Date`s if they are watched. If one has changed, it runs again on copies. */
const runSafely = <S, C>(definition: Definition<S, C>, previous: S, command: C, options: ReduceOptions<S>): ReducerRun<S, C> => {
  const { encode, decode } = definition.storing
  const { checked, decodeAgain = () => command } = options
  const copy = (): S => (checked === undefined ? decode(encode(previous)) : unlessRefused(() => decode(bytesOf(checked.stored))))
  const runOnCopies = (given: C): ReducerRun<S, C> => runReducer(definition, copyMutableParts(previous, copy), given, options)
  const dates = checked?.dates
  if (dates?.seesAll !== true) return runOnCopies(command)
  try {
    const run = runReducer(definition, previous, command, options)
    if (!dates.setBack()) return run
  } catch (thrown) {
    if (!dates.setBack()) throw thrown
  }
  return runOnCopies(decodeAgain() as C)
}
