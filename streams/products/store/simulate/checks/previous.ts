import { atOnce } from '../../../../../src/timeSlices.js'
import type { LoggedCommand } from '../../../../../src/products/store/format/command.js'
import { newestLogFormat } from '../../../../../src/values/formats.js'
import { isEarlyWrite } from '../../../../../src/products/store/format/problems.js'
import { withPayloadDefaults } from '../../../../../src/products/store/reduce/defaults.js'
import { refuseEarlyWrites } from '../../../../../src/products/store/versions/earlyWrites.js'
import { buildOwnIndexes, makeVersionSpec, runMigrations } from '../../../../../src/products/store/versions/migration.js'
import { parsePath, pathsOf } from '../../../../../src/values/initialPaths.js'
import { newestRules, type ReduceResult, RootReducer, sliceOf } from '../../../../../src/products/store/reduce/rootReducer.js'
import { isRecord, partAt, type State } from '../../../../../src/values/state.js'
import type { AnyApp } from '../application.js'
import { Process } from '../../../../testing/runtime/process.js'
import { commandText, type StoreRun } from '../story.js'
import { differenceText } from './difference.js'
import { canonical, type Change } from './history.js'

const textAt = (state: State, path: string): string => canonical([partAt(state, parsePath(path)) ?? null])

/**
 * Until the activation, a leader of either release may reduce the former state. A new reducer that has forgotten this
 * writes the new meaning, and the migration converts that a second time. So both releases reduce each command here,
 * and a command that a new leader would refuse fails the run, whichever release has led.
 */
export class PreviousReducerCheck {
  private readonly former: RootReducer

  constructor(
    private readonly app: AnyApp,
    private readonly own: RootReducer,
    private readonly run: StoreRun,
  ) {
    this.former = new RootReducer(app.previous!.slices)
  }

  /** A change of the previous version, and the state before it. */
  check(before: State, { command, version, index }: Change): void {
    if (command === null) return
    const isInForce = (rootReducer: RootReducer): boolean => (rootReducer.reducerOf(command.type)?.since ?? Infinity) <= version
    if (!isInForce(this.own)) return
    const { migrations = {}, version: newest = 1 } = this.app
    const asLeader = { initial: this.own.initial, reduce: refuseEarlyWrites({ rootReducer: this.own, migrations, version: newest }) }
    const { state: written, problem } = this.reduce(asLeader, before, withPayloadDefaults(this.own, command), version, index)
    if (problem !== null && isEarlyWrite(problem))
      return this.run.story.fail(
        'previous reducers',
        `Under version ${version}, ${commandText(command)} would end as NotInForce. ${problem}`,
      )
    if (!isInForce(this.former) || this.app.previous!.changedReducers?.includes(command.type) === true) return
    const expected = this.reduce(this.former, before, command, version, index).state
    const name = sliceOf(command.type)
    const differing = this.partsOf(name, expected, written).filter((path) => textAt(expected, path) !== textAt(written, path))
    if (differing.length === 0) return
    const path = [before, expected, written].flatMap((state) => this.migratedAmong(differing, state, version))[0]
    if (path === undefined) return
    const lines = [
      `Under version ${version}, the new reducer of ${commandText(command)} writes something else than the previous one, and the migration changes ${path.replace('/', '.')}.`,
      `Let it keep the former meaning while \`version\` is ${version}. If the difference is meant, name it in \`previous.changedReducers\`.`,
      'From the previous reducer to the new one:',
      differenceText(expected, written),
    ]
    this.run.story.fail('previous reducers', lines.join('\n'))
  }

  /** Both reducers get the same clock and the same random numbers. */
  private reduce(
    rootReducer: Pick<RootReducer, 'initial' | 'reduce'>,
    before: State,
    command: LoggedCommand,
    version: number,
    index: number,
  ): ReduceResult {
    const process = new Process('a reducer', this.run, { start: index })
    let after: ReduceResult = { state: before, problem: null }
    process.enter(() => {
      after = rootReducer.reduce(atOnce(buildOwnIndexes(rootReducer, before)), command, version, newestRules, process.scheduler.wallNow())
    })
    process.end()
    return after
  }

  /** The fields of a slice, or the slice itself if it has none. */
  private partsOf(name: string, a: State, b: State): ReadonlyArray<string> {
    if (!isRecord(a[name]) || !isRecord(b[name])) return [name]
    return pathsOf({ [name]: { ...a[name], ...b[name] } }).slice(1)
  }

  private migratedAmong(paths: ReadonlyArray<string>, state: State, version: number): ReadonlyArray<string> {
    const { migrations = {}, version: newest = 1 } = this.app
    try {
      const before = { version, logFormat: newestLogFormat, state }
      const { state: migrated } = atOnce(runMigrations({ migrations }, before, makeVersionSpec(this.own, newest), Infinity))
      return paths.filter((path) => textAt(state, path) !== textAt(migrated, path))
    } catch {
      return [] // The activation reports a migration that throws.
    }
  }
}
