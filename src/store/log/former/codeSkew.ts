import { sliceOf } from '../../reduce/rootReducer.js'
import type { State } from '../../values/state.js'
import { isIn, pathsOf } from '../../values/initialPaths.js'

/*
 * A log of a former format does not say how its commands ended, so a replay cannot be compared with what was
 * acknowledged. One case shows all the same: a reducer throws over a part of `initial` that the log never had. That
 * drops the command, and the log of changes would make the loss final.
 */

export interface Anachronism {
  readonly index: number
  readonly type: string
  /** The part of `initial` that the state lacked. */
  readonly path: string
}

/** Every engine names `undefined` when code reaches into it. */
export const anachronismOf = (initial: State, state: State, index: number, type: string, problem: string | null): Anachronism | null => {
  if (problem?.includes('undefined') !== true) return null
  const path = pathsOf(initial).find((one) => one.startsWith(`${sliceOf(type)}/`) && !isIn(state, one))
  return path === undefined || !isIn(state, sliceOf(type)) ? null : { index, type, path }
}

export const anachronismWarning = ({ index, type, path }: Anachronism): string =>
  `${type} (entry ${index}) has thrown, and the state lacks ${path} of \`initial\`. If this code is newer than the log, acknowledged ` +
  'commands are missing here: put the former reducers and `initial` back at once, and upgrade rxraft alone first (docs/upgrade.md).'
