import type { State } from '../../../values/state.js'
import { ignoreRejection } from '../../../values/ignoreRejection.js'
import { shapeOf } from '../../../values/diff.js'
import type { TrackedRun } from './tracking.js'

/** Runs a view: the query without arguments that each page follows. Throws if its result is not a state. */
export const runView = (run: TrackedRun, view: (state: State) => unknown): State => {
  const result = ignoreRejection(view(run.tracked()))
  if (shapeOf(result) === 'object') return run.unwrap(result, 'view') as State
  throw new TypeError(`A view must return an object with slices, not ${Array.isArray(result) ? 'an array' : typeof result}.`)
}
