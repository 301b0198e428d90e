import { supports } from '../../../src/store/format/formats.js'
import { changedFields, isChangedByMigration } from '../../../src/store/versions/migratedFields.js'
import type { AppCode } from '../../../src/store/versions/migration.js'
import type { RootReducer } from '../../../src/store/reduce/rootReducer.js'
import type { State } from '../../../src/store/values/state.js'

/**
 * `rootReducer.reduce`, with one warning for each reducer that may have forgotten the former version. Until the
 * activation, a leader with the new code reduces the former state, and the migration converts all that it has written.
 */
export const warnOfMissingBranches = (code: AppCode, onTrouble: (warning: string) => void): RootReducer['reduce'] => {
  const { reduce, initial } = code.rootReducer
  const warned = new Set<string>()
  /** Cached by version and part. Migrations are tried after the write: `price * 100` would not change an initial 0. */
  const answers = new Map<string, boolean>()
  const isChanged = (part: string, version: number, state: State): boolean => {
    const key = `${version} ${part}`
    if (!answers.has(key)) answers.set(key, isChangedByMigration(code, part, version, state))
    return answers.get(key)!
  }
  return (state, command, version, rules, now, adaptContext) => {
    if (version >= code.version || !supports(rules ?? {}, 'changes') || warned.has(command.type))
      return reduce(state, command, version, rules, now, adaptContext)
    const read = { hasVersion: false }
    const get = (): number => {
      read.hasVersion = true
      return version
    }
    const reduced = reduce(state, command, version, rules, now, (context) => Object.defineProperty(context, 'version', { get }))
    if (read.hasVersion || reduced.state === state) return reduced
    const part = changedFields(initial, state, reduced.state).find((one) => isChanged(one, version, reduced.state))
    if (part === undefined) return reduced
    warned.add(command.type)
    onTrouble(
      `The reducer ${command.type} has written ${part} under version ${version}, and has not read \`version\`. The migration to version ` +
        `${code.version} will convert what it wrote: check that this is what version ${version} would write (docs/versions.md).`,
    )
    return reduced
  }
}
