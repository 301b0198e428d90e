import { sliceOf } from '../../reduce/rootReducer.js'
import type { State } from '../../values/state.js'
import { hasPath, pathsOf } from '../../values/initialPaths.js'

/*
 * Detects that a log of format 3 or older is replayed with newer reducers than those that wrote it. Such a log has no
 * results to compare with, so this is a heuristic: a reducer throws over a field of `initial` that the state never had.
 * That drops an acknowledged command, and a raise to format 4 would make the loss permanent.
 */

export interface CodeSkew {
  readonly index: number
  readonly type: string
  /** The part of `initial` that the state lacked. */
  readonly path: string
}

/** Null unless the problem looks like an access to a missing field. Every engine says `undefined` in that message. */
export const detectCodeSkew = (initial: State, state: State, index: number, type: string, problem: string | null): CodeSkew | null => {
  if (problem?.includes('undefined') !== true) return null
  const path = pathsOf(initial).find((one) => one.startsWith(`${sliceOf(type)}/`) && !hasPath(state, one))
  return path === undefined || !hasPath(state, sliceOf(type)) ? null : { index, type, path }
}

export const codeSkewWarning = ({ index, type, path }: CodeSkew): string =>
  `${type} (entry ${index}) has thrown, and the state lacks ${path} of \`initial\`. If this code is newer than the log, acknowledged ` +
  'commands are missing here: put the former reducers and `initial` back at once, and upgrade rxraft alone first (docs/upgrade.md).'
