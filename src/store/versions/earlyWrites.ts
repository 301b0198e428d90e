import { supports } from '../format/formats.js'
import { earlyWriteProblem } from '../format/problems.js'
import type { RootReducer } from '../reduce/rootReducer.js'
import { forReaders } from '../values/forReaders.js'
import { ignoreRejection } from '../values/ignoreRejection.js'
import { partAt, type State } from '../values/state.js'
import { versionsAfter } from './formerCode.js'
import type { AppCode, Migration } from './migration.js'
import { extents, findChanged, sampleOf } from './sample.js'
import { checkFields, checkNoneForgotten } from './trial.js'
import { writtenIn } from './written.js'

/*
 * Until the activation, a leader with the new code reduces the former state, and the migration converts all that it has
 * written. A reducer that has not read `version` may write cents, which the migration would take for euros.
 */

/** `rootReducer.reduce`, which refuses such a write if the migration would change it. */
export const refuseEarlyWrites = ({ rootReducer, migrations, version: own }: AppCode): RootReducer['reduce'] => {
  const { reduce, initial } = rootReducer
  return (state, command, version, rules, now, adaptContext) => {
    // In a former format each replica reduces, so a command that applied then must apply now.
    const isEarly = version < own && supports(rules ?? {}, 'changes')
    const steps = isEarly ? versionsAfter(version, own).flatMap((to) => migrations[to] ?? []) : []
    if (steps.length === 0) return reduce(state, command, version, rules, now, adaptContext)
    const read = { hasVersion: false }
    const get = (): number => {
      read.hasVersion = true
      return version
    }
    const reduced = reduce(state, command, version, rules, now, (context) => Object.defineProperty(context, 'version', { get }))
    const path = read.hasVersion ? null : findMigratedWrite(migrationOf(steps, initial), state, reduced.state)
    if (path === null) return reduced
    // Other keys may be ids, which a page must not learn.
    const [name = '', field = ''] = path.map(String)
    const part = partAt(initial, [name, field]) === undefined ? name : `${name}.${field}`
    return { state, problem: earlyWriteProblem(command.type, part, own) }
  }
}

/** Throws if the migrations do, or if their trial would fail because they lose a part of this state. */
const migrationOf =
  (steps: ReadonlyArray<Migration>, initial: State): Migration =>
  (former) => {
    const state = steps.reduce((next, step) => (ignoreRejection(step(next)) as State | undefined) ?? next, former)
    checkNoneForgotten(former, { state, returned: Object.keys(state) }, { initial })
    checkFields(former, state, { initial })
    return state
  }

/** The path to a written value that the migration would change. Null if there is none. */
const findMigratedWrite = (migrate: Migration, before: State, after: State): ReadonlyArray<string | number> | null => {
  const written = writtenIn(before, after)
  if (written === null) return null
  for (const extent of extents)
    try {
      return findChanged(written, migrate(sampleOf(written, extent) as State), extent)
    } catch {
      continue
    }
  try {
    migrate(forReaders(before))
    return findChanged(written, undefined, extents[0]!)
  } catch {
    return null // It fails without the command too, so it cannot be activated. That must not stop all commands.
  }
}
