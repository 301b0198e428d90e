import { freeze, type Patch } from 'immer'
import { atOnce } from '../../../../src/timeSlices.js'
import { check, orNull, record, whole } from '../../../../src/options/checks.js'
import { known } from '../../../../src/options/given.js'
import { namesIn } from '../../../../src/options/names.js'
import { checkUser } from '../../../../src/products/store/format/users.js'
import { buildOwnIndexes, makeVersionSpec } from '../../../../src/products/store/versions/migration.js'
import { runFirstTrial, runSecondTrial } from '../../../../src/products/store/versions/trial.js'
import { type StoreOptions, resolvedStore } from '../options.js'
import type { ReducerContext } from '../../../../src/products/store/reduce/reducer.js'
import { InvalidCommand, newestRules, RootReducer, sliceOf } from '../../../../src/products/store/reduce/rootReducer.js'
import type { State } from '../../../../src/values/state.js'
import type { Command, CommandTypeOf, StateOf } from '../define/slice.js'
import type { AnySlice } from '../../../../src/products/store/reduce/definition.js'
import { newestLogFormat } from '../../../../src/values/formats.js'
import { computeEdit } from '../../../../src/products/store/changes/edits.js'
import { loadPatches } from '../../../base/immerPatches.js'
import { appNames } from '../appNames.js'
import { type App } from '../app.js'

/** The outcome of a command in a `PureStore`, and the state after it. Only `Reduced` can change the state. */
export type Reduction<S, V = unknown, E = unknown> = { readonly state: S } & (
  | { readonly _tag: 'Reduced'; readonly answer: V; readonly patches: ReadonlyArray<Patch> }
  | { readonly _tag: 'Declined'; readonly reason: E }
  | { readonly _tag: 'Threw'; readonly message: string }
)

/** The reducers and migrations of an application as pure functions. They freeze the states that they get. */
export interface PureStore<S, Type extends string = string> {
  /** The state before the first command, with the initial value of each slice. */
  readonly initial: S
  /**
   * Runs the reducer of a command on a state. By default there is no user, `now` is 0, and the application's version is
   * active. Throws `InvalidCommand`.
   */
  readonly reduce: <V = unknown, E = never>(state: S, command: Command<Type, V, E>, context?: Partial<ReducerContext>) => Reduction<S, V, E>
  /** Migrates a state of the version `from` to the application's version. Throws if an activation would fail. */
  readonly migrate: (state: Readonly<Record<string, unknown>>, from: number) => S
}

/**
 * Runs reducers and migrations without a server, with the same schemas, drafts and limits. Throws `InvalidOption`.
 *
 * @example
 * const { initial, reduce } = pureStore({ slices: { counter } })
 * console.log(reduce(initial, counter.added(2), { user: 'ann' }).state) // { counter: 2 }
 */
export const pureStore = <Slices extends Readonly<Record<string, AnySlice>>>(
  app: Pick<StoreOptions<Slices>, 'slices' | 'version' | 'migrations'>,
): PureStore<StateOf<Slices>, CommandTypeOf<Slices>> => {
  const { slices, version: newest, migrations } = resolvedStore(known(app as App<Slices>, appNames) as StoreOptions<Slices>)
  loadPatches() // Programs give the patches of a store to immer's `applyPatches`.
  const rootReducer = new RootReducer(slices)
  const { initial } = rootReducer

  const reduce = (before: State, given: Command, context: Partial<ReducerContext> = {}): Reduction<State> => {
    const defaults: ReducerContext = { version: newest, user: null, now: 0 }
    const { version, user, now } = { ...defaults, ...known(context, namesIn(defaults)) }
    check({ state: before, version, user, now }, { state: record, version: whole(1, newest), user: orNull(checkUser), now: whole(0) })
    const { command } = rootReducer.validate(given)
    const { since } = rootReducer.reducerOf(command.type)!
    if (since > version) throw new InvalidCommand(command.type, `it came with version ${since}, and version ${version} is in force`)
    const indexed = atOnce(buildOwnIndexes(rootReducer, freeze(before, true)))
    const reduced = rootReducer.reduce(indexed, { ...command, ...(user !== null && { user }) }, version, newestRules, now)
    const { state, problem, reply } = reduced
    const { patches } = computeEdit(indexed, reduced, sliceOf(command.type))
    if (reply?.isDeclined === true) return { _tag: 'Declined', state, reason: reply.value }
    return problem === null
      ? { _tag: 'Reduced', state, answer: reply?.value, patches: patches() }
      : { _tag: 'Threw', state, message: problem }
  }

  const migrate = (state: State, from: number): State => {
    check({ state, from }, { state: record, from: whole(1, newest) })
    const before = { version: from, logFormat: newestLogFormat, state: freeze(state, true) }
    const trial = { code: { migrations }, before, target: makeVersionSpec(rootReducer, newest), maxBytes: Infinity }
    return atOnce(buildOwnIndexes(rootReducer, atOnce(runSecondTrial(trial, atOnce(runFirstTrial(trial)))), before.state))
  }

  return { initial, reduce, migrate } as PureStore<StateOf<Slices>, CommandTypeOf<Slices>>
}
