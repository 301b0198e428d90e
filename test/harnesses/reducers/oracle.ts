import * as t from 'io-ts'
import { answer, decline, slice, tableFrom } from '../../../streams/store.js'
import { pureStore } from '../../../streams/products/store/testing/pureStore.js'
import { last } from '../../products/kv/server/cluster.js'
import { seededRandom } from '../../virtualTime.js'
import { ids, storeCluster } from '../../products/store/cluster.js'
import { compile, copy, type End, newConstants, newPayload, newSlice, runModel } from './model.js'
import { type Program, randomProgram } from './program.js'

/* Runs a program wherever reducers run, and compares each end with that of the model. */

/** The program as one process loads it, with constants of its own. */
const load = (program: Program) => {
  const constants = newConstants()
  const recipes = program.map((statements) => compile(statements, { ...constants, answer, decline, shared: (value: unknown) => value }))
  const app = slice({
    name: 'app',
    initial: { ...newSlice(), rows: tableFrom(newSlice().rows).index('n').index('tags') },
    reducers: (reducer) => ({
      ran: reducer(t.type({ at: t.number }), (draft, payload) => recipes[payload.at]!(draft, payload) as undefined),
    }),
  })
  return { slices: { app }, constants, commands: program.map((_, at) => app.ran({ at, ...newPayload() })) }
}

const endOf = (outcome: { _tag: string; answer?: unknown; reason?: unknown; message?: string }, state: unknown): End => ({
  _tag: outcome._tag,
  value: outcome.answer ?? outcome.reason ?? outcome.message,
  state,
})

type Comparison = readonly [where: string, actual: unknown, expected: unknown]
type Place = (program: Program, expected: ReadonlyArray<End>) => Iterable<Comparison>

export const inPureStore: Place = function* (program, expected) {
  const { slices, constants, commands } = load(program)
  const { initial, reduce } = pureStore({ slices })
  let state = initial
  for (const [at, command] of commands.entries()) {
    const reduced = reduce(state, command)
    state = reduced.state
    yield [`command ${at} in pureStore`, endOf(reduced, state.app), expected[at]]
    yield ['the constants', constants, newConstants()]
  }
}

/** A follower dispatches. The second command is of the former version, so the leader converts it. */
export const inCluster: Place = function* (program, expected) {
  const { slices, commands } = load(program)
  const cluster = storeCluster(slices, { version: 2, migrations: { 2: (state) => state }, commandMigrations: { 2: (command) => command } })
  for (const id of ids) cluster.start(id, { slices: load(program).slices })
  try {
    cluster.run(2_000)
    const follower = cluster.followers()[0]!
    for (const [at, command] of commands.entries()) {
      const isConverted = at === 1
      let outcome = { _tag: 'Pending' }
      follower.dispatch(command, { version: isConverted ? 1 : 2 }).progress$.subscribe((next) => (outcome = next))
      if (!isConverted) yield [`command ${at} in an optimistic run`, last(follower.optimistic$)!.app, expected[at]!.state]
      cluster.run(200)
      for (const id of ids) yield [`command ${at} at ${id}`, endOf(outcome, cluster.store(id).getState().app), expected[at]]
    }
  } finally {
    ids.forEach(cluster.crash)
  }
}

/** A command may fail with a sentence if it changes a part of a new row both through `get` and from outside. */
const isRightlyRefused = (program: Program): boolean => {
  const comparisons = [...inPureStore(program, runModel(program))]
  const at = comparisons.findIndex(([, actual, expected]) => JSON.stringify(copy(actual)) !== JSON.stringify(copy(expected)))
  const statements = program[at / 2] ?? []
  return /list\.push|owner\.n/.test(statements.join()) && JSON.stringify(comparisons[at]![1]).includes('both through `get`')
}

/** The first difference from the model; null if there is none. */
export const findDifference = (program: Program, place: Place): string | null => {
  for (const [where, ...values] of place(program, runModel(program))) {
    const [actual, expected] = values.map((value) => JSON.stringify(copy(value)))
    if (actual !== expected) return isRightlyRefused(program) ? null : `${where}:\n  store: ${actual}\n  model: ${expected}`
  }
  return null
}

/** Drops statements as long as the program fails. The last one of a command ends it, and stays. */
const shrink = (program: Program, place: Place): Program => {
  const without = (at: number, line: number) => program.map((statements, i) => statements.filter((_, j) => i !== at || j !== line))
  const shorter = program.flatMap((statements, at) => statements.slice(1).map((_, line) => without(at, line)))
  const failing = shorter.find((one) => findDifference(one, place) !== null)
  return failing === undefined ? program : shrink(failing, place)
}

/** A short failing program from this seed, with its difference; null if the store agrees with the model. */
export const checkSeed = (seed: number, place: Place): string | null => {
  const program = randomProgram(seededRandom(seed))
  if (findDifference(program, place) === null) return null
  const short = shrink(program, place)
  return [`seed ${seed}`, ...short.map((statements, at) => `${at}: ${statements.join('; ')}`), findDifference(short, place)].join('\n')
}
