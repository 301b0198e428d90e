import { sliceOf } from '../../reduce/rootReducer.js'
import type { LoggedCommand } from '../../format/command.js'
import { supports } from '../../../../values/formats.js'
import type { State } from '../../../../values/state.js'
import { hasPath, parsePath, type Paths, pathsOf, withInitialAt } from '../../../../values/initialPaths.js'

/*
 * Detects that a log of format 3 or older is replayed with newer reducers than those that wrote it. Such a log has no
 * results to compare with, so this is a heuristic: a reducer throws over a field of `initial` that the state never had.
 * That drops an acknowledged command, and a snapshot or a raise to format 4 would make the loss permanent.
 */

export interface CodeSkew {
  readonly index: number
  readonly type: string
  /** The part of `initial` that the state lacked. */
  readonly path: string
}

/** The skew of a replica, as long as the former reducers can still undo it. */
export const pendingSkew = (replica: { readonly logFormat: number; readonly codeSkew: CodeSkew | null }): CodeSkew | null =>
  supports(replica, 'changes') ? null : replica.codeSkew

/** A command of a former format, as this code has reduced it. */
export interface Replay {
  readonly index: number
  readonly command: LoggedCommand
  readonly before: State
  readonly after: State
  readonly problem: string | null
  /** Reduces it on another state. */
  readonly problemOn: (state: State) => string | null
}

/** The fields of `initial` that the slice of the command lacks after it. */
const missingPaths = (initial: State, { command, after }: Replay): ReadonlyArray<string> => {
  const name = sliceOf(command.type)
  return hasPath(after, name) ? pathsOf({ [name]: initial[name] }).filter((path) => !hasPath(after, path)) : []
}

/** `deleted`, and the fields of `initial` that the command has deleted. */
export const withDeletedPaths = (initial: State, replay: Replay, deleted: Paths): Paths => {
  const paths = missingPaths(initial, replay).filter((path) => hasPath(replay.before, path))
  return paths.length === 0 ? deleted : new Set([...deleted, ...paths])
}

/** Null unless a field that the state never had causes the problem. Every engine says `undefined` in that message. */
export const detectCodeSkew = (initial: State, replay: Replay, deleted: Paths): CodeSkew | null => {
  const { index, command, before, problem, problemOn } = replay
  if (problem?.includes('undefined') !== true) return null
  const paths = missingPaths(initial, replay).filter((path) => !deleted.has(path) && !isKeyIn(command, path))
  const [path] = paths
  return path === undefined || problemOn(withInitialAt(before, initial, paths)) === problem ? null : { index, type: command.type, path }
}

/** A snapshot hides what was deleted before it. But a field that a command has as a value is data, and not new code. */
const isKeyIn = ({ payload, user }: LoggedCommand, path: string): boolean => mentions([payload, user], parsePath(path)[1])

const mentions = (value: unknown, key: string | undefined): boolean =>
  typeof value === 'object' && value !== null ? Object.values(value).some((inner) => mentions(inner, key)) : String(value) === key

export const codeSkewWarning = ({ index, type, path }: CodeSkew): string =>
  `${type} (entry ${index}) has thrown, and the state lacks ${path} of \`initial\`. If this code is newer than the log, acknowledged ` +
  'commands are missing here: put the former reducers and `initial` back at once, and upgrade rxraft alone first (docs/upgrade.md). ' +
  'If the code is unchanged, a command has deleted that field: remove it from `initial`.'
