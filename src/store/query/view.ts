import type { State } from '../values/state.js'
import { unawaited } from '../values/ignoreRejection.js'
import { shapeOf } from '../values/diff.js'
import type { Run } from './tracking.js'

/** Runs a view: the query without arguments that each page follows. Throws if its result is no state. */
export const runView = (run: Run, view: (state: State) => unknown): State => {
  const result = unawaited(view(run.tracked()))
  if (shapeOf(result) === 'object') return run.plain(result, 'view') as State
  throw new TypeError(`A view must return an object with slices, not ${Array.isArray(result) ? 'an array' : typeof result}.`)
}
