import { unlessThrown } from '../../../thrown.js'
import { supports } from '../../../values/formats.js'
import { earlyWriteProblem, unjudgedWriteProblem } from '../format/problems.js'
import type { RootReducer } from '../reduce/rootReducer.js'
import { forReaders } from '../../../values/forReaders.js'
import { ignoreRejection } from '../../../values/ignoreRejection.js'
import { partAt, type State } from '../../../values/state.js'
import { versionsAfter } from './formerCode.js'
import type { AppCode, Migration } from './migration.js'
import { briefExtent, type Extent, findChanged, sampleOf, wholeExtent, writtenExtent } from './sample.js'
import { checkFields, checkNoneForgotten } from './trial.js'
import { writtenIn } from './written.js'

/*
 * Until the activation, a leader with the new code reduces the former state, and the migration converts all that it has
 * written. A reducer that has not read `version` may write cents, which the migration would take for euros.
 */

/** `rootReducer.reduce`, which refuses such a write if the migration would change it, or if nobody can tell. */
export const refuseEarlyWrites = ({ rootReducer, migrations, version: own }: AppCode): RootReducer['reduce'] => {
  const { reduce, initial } = rootReducer
  return (state, command, version, rules, now, adaptContext) => {
    // In a former format each replica reduces, so a command that applied then must apply now.
    const isEarly = version < own && supports(rules ?? {}, 'changes')
    if (!isEarly) return reduce(state, command, version, rules, now, adaptContext)
    const read = { hasVersion: false }
    const get = (): number => {
      read.hasVersion = true
      return version
    }
    const reduced = reduce(state, command, version, rules, now, (context) => Object.defineProperty(context, 'version', { get }))
    const steps = versionsAfter(version, own).map((to) => migrations[to] ?? missingMigration)
    const verdict = read.hasVersion ? kept : judgeWrites(migrationOf(steps, initial), state, reduced.state)
    if (verdict._tag === 'Kept') return reduced
    if (verdict._tag === 'Unjudged') return { state, problem: unjudgedWriteProblem(command.type, own) }
    // Other keys may be ids, which a page must not learn.
    const [name = '', field = ''] = verdict.path.map(String)
    const part = partAt(initial, [name, field]) === undefined ? name : `${name}.${field}`
    return { state, problem: earlyWriteProblem(command.type, part, own) }
  }
}

const missingMigration: Migration = () => {
  throw new Error('The migration is missing.')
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

/** What the migration would do to the values that a command has written. `Unjudged`: it fails. */
type Verdict =
  { readonly _tag: 'Kept' } | { readonly _tag: 'Changed'; readonly path: ReadonlyArray<string | number> } | { readonly _tag: 'Unjudged' }

const kept: Verdict = { _tag: 'Kept' }

const judgeWrites = (migrate: Migration, before: State, after: State): Verdict => {
  const written = writtenIn(before, after)
  if (written === null) return kept
  const verdictOn = (migrated: unknown, extent: Extent): Verdict => {
    const path = findChanged(written, migrated, extent)
    return path === null ? kept : { _tag: 'Changed', path }
  }
  const judgeSample = (extent: Extent): Verdict | undefined =>
    unlessThrown(() => verdictOn(migrate(sampleOf(written, extent) as State), extent))
  const verdict = judgeSample(briefExtent) ?? judgeSample(wholeExtent)
  if (verdict !== undefined) return verdict
  // A table migrates a row only when it is read, and the verdict reads the written ones.
  const failsByCommand = unlessThrown(() => verdictOn(migrate(forReaders(before)), wholeExtent)) !== undefined
  if (failsByCommand) return verdictOn(undefined, briefExtent)
  // The version is activated once the bad row is mended. Until then, that row must not stop unrelated commands.
  return judgeSample(writtenExtent) ?? { _tag: 'Unjudged' }
}
