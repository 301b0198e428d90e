import { freeze } from 'immer'
import type { LoggedCommand, StoreCommand } from '../../../../src/products/store/format/command.js'
import { InvalidOption } from '../../../../src/options/invalidOption.js'
import { optional, whole } from '../../../../src/options/checks.js'
import { clonePlain, fromJson, stateToJson } from '../../../../src/values/json.js'
import { newestRules, type ReduceResult, RootReducer } from '../../../../src/products/store/reduce/rootReducer.js'
import { type State, withTables } from '../../../../src/values/state.js'
import { realClock } from '../../../base/time/clock.js'
import type { AnySlice } from '../../../../src/products/store/reduce/definition.js'

/** A command whose reducer is not pure, and why. */
export interface SliceFlaw {
  /** The position of the command in the list. */
  readonly at: number
  readonly command: StoreCommand
  readonly message: string
}

/**
 * Finds reducers that are not pure. The servers agree even with those, since one run at the leader counts. But a page
 * runs them too, and its optimistic state would show another result. It reduces the commands twice: one after another,
 * and later each on a copy of the state before it. A reducer that reads a clock, random numbers, a variable or the
 * identity of an object gives two states.
 *
 * Throws `InvalidCommand` for a command that cannot be dispatched, and `InvalidOption` if there is none.
 * A reducer whose commands all throw, are declined or do nothing was not checked, and that is a flaw too. A command may
 * have a `user`, and a `now`, which is 0 by default.
 *
 * @example
 * import { reducer, slice } from 'rxraft/store'
 *
 * const drawn = reducer(t.void, (draft: number[]) => void draft.push(Math.random()))
 * const numbers = slice({ name: 'numbers', initial: [] as number[], reducers: { drawn } })
 * console.log(checkSlices({ numbers }, [numbers.drawn()])) // [{ at: 0, message: 'gives another state the second time …' }]
 */
export const checkSlices = (
  slices: Readonly<Record<string, AnySlice>>,
  commands: ReadonlyArray<LoggedCommand & { readonly now?: number }>,
  { version = 1 } = {},
): ReadonlyArray<SliceFlaw> => {
  whole()('version', version)
  if (commands.length === 0) throw new InvalidOption('commands', 'is empty, so nothing would be checked: give some for each reducer')
  const rootReducer = new RootReducer(slices)
  const checked = commands.map((given) => ({
    ...rootReducer.validate(given).command,
    ...(given.user !== undefined && { user: given.user }),
  }))
  for (const { now } of commands) optional(whole(0))('now', now)
  const reduce = (before: State, at: number): ReduceResult =>
    rootReducer.reduce(before, clonePlain(checked[at]!), version, newestRules, commands[at]!.now ?? 0)
  const found: SliceFlaw[] = []
  const steps: { readonly before: State; readonly after: string; readonly idle: string | null }[] = []
  let state = rootReducer.initial
  checked.forEach((_, at) => {
    const before = withTables(freeze(fromJson(stateToJson(state)) as State, true), rootReducer.tables)
    const reduced = reduce(state, at)
    steps.push({ before, after: endOf(reduced), idle: whyIdle(state, reduced) })
    state = reduced.state
  })
  letTimePass()
  checked.forEach((command, at) => {
    const { before, after } = steps[at]!
    if (endOf(reduce(before, at)) !== after)
      found.push({ at, command, message: 'gives another state the second time: a reducer may use its draft and its payload only' })
  })
  const settled = new Set(
    [...checked.filter((_, at) => steps[at]!.idle === null), ...found.map(({ command }) => command)].map(({ type }) => type),
  )
  checked.forEach((command, at) => {
    if (settled.has(command.type)) return
    settled.add(command.type)
    found.push({
      at,
      command,
      message: `${steps[at]!.idle}, so no state was compared: add a command of ${command.type} that has an effect`,
    })
  })
  return found.sort((a, b) => a.at - b.at)
}

/** Why a command shows nothing about its reducer. Null if it has changed the state, or has an answer. */
const whyIdle = (before: State, { state, problem, reply }: ReduceResult): string | null => {
  if (reply !== undefined) return reply.isDeclined ? 'is declined (does it need a `user`?)' : null
  if (problem !== null) return `throws (${problem})`
  return state === before ? 'changes nothing' : null
}

const endOf = ({ state, problem, reply }: ReduceResult): string => stateToJson({ state, problem, reply })

/** A reducer that reads a clock must read another time. */
const letTimePass = (): void => {
  const until = realClock.now() + 2
  while (realClock.now() < until);
}
