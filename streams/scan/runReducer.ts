import { type Draft, Immer, isDraftable } from 'immer'
import { identity } from 'rxjs'
import { parseJson } from '../../src/escapedKeys.js'
import { withOwnKeys } from '../../src/inheritedNames.js'
import { checkNextState } from '../../src/nextState.js'
import { classOf } from '../../src/options/kind.js'
import { withoutPollution } from '../../src/pollution.js'
import { Declination, InvalidReply, type ReduceOptions } from '../../src/scan/code.js'
import { isDecline, isReply } from '../../src/values/reply.js'
import { jsonOf } from '../wire/json.js'
import { isInstance, messageOf } from '../../src/thrown.js'
import { allowingDeepFreeze, thawed } from '../../src/values/frozenResults.js'
import { lastingError } from '../../src/scan/lastingError.js'
import { compareValues, maxDepth } from './roundTrip.js'

/** One run of a user's reducer. */
export interface ReducerRun<S, C> {
  readonly next: S
  /** The command as the reducer has left it. */
  readonly reduced: C
  readonly answer: { readonly value: unknown } | undefined
}

export const notAsync = 'must not be async: wait before you propose, and put what you get into the command'
const usePrefix = 'Give the keys that users choose a prefix.'

const immer = /* @__PURE__ */ new Immer({ autoFreeze: false })

/** Runs the reducer on a draft. Throws the reducer's error, or a `Declination`. */
export const runReducer = <S, C>(
  { reducer, seed }: { readonly reducer: (draft: never, command: C) => unknown; readonly seed: S },
  state: S,
  command: C,
  { complete = identity, decodeAgain = () => command, mayHoldInherited = true, isUnlogged }: ReduceOptions<S>,
): ReducerRun<S, C> => {
  const maxLevels = isUnlogged ? Infinity : maxDepth
  let reduced = command
  let answer: ReducerRun<S, C>['answer']
  let replacement: unknown
  const run = (draft: unknown): unknown => {
    let returned = withoutPollution(() => refusePromise(reducer(draft as never, reduced)), true, usePrefix)
    if (isReply(returned)) {
      if (isDecline(returned)) throw new Declination(copyOfReply(returned.value, maxLevels))
      answer = { value: copyOfReply(returned.value, maxLevels) }
      returned = returned.state === undefined ? draft : returned.state
    } else if (!isUnlogged) checkNextState(returned, { draft, former: state, seed, isSame })
    if (returned !== draft) replacement = returned
    return returned
  }
  const reduce = (draft: unknown): unknown => (mayHoldInherited && !isUnlogged ? withOwnKeys(reduced, draft, run) : run(draft))
  const reduceAgain = (frozen: unknown): unknown => {
    reduced = decodeAgain() as C
    return reduce(frozen)
  }
  const next = produce(state, (draft) => {
    try {
      return isUnlogged ? reduce(draft) : thawed(allowingDeepFreeze(draft, reduce, reduceAgain), state)
    } catch (thrown) {
      throw isInstance(thrown, Declination) ? thrown : lastingError(thrown)
    }
  })
  return { next: replacement === undefined ? next : complete(next), answer, reduced }
}

const isSame = (a: unknown, b: unknown): boolean => compareValues(a, b) !== 'different'

const produce = <S>(state: S, recipe: (draft: unknown) => unknown): S => {
  if (typeof state !== 'object') return requireState(recipe(state)) as S
  if (state === null || isDraftable(state)) return immer.produce<S>(state, (draft) => recipe(draft) as Draft<S>)
  const returned = recipe(state)
  return returned === undefined ? state : (returned as S)
}

/** A reply travels through the log as JSON. It may hold parts of the draft, which end with the run. */
const copyOfReply = (value: unknown, maxLevels: number): unknown => {
  try {
    const copy = value === undefined ? value : parseJson(jsonOf(value, 'All'))
    if (isDeeper(copy, maxLevels)) throw new RangeError(`it has more than ${maxLevels} levels`)
    return copy
  } catch (cause) {
    const problem = messageOf(cause).replace(/(, which JSON|: propose).*/, '')
    throw new InvalidReply(`\`answer\` and \`decline\` take only plain JSON, so convert the value: ${problem}.`, { cause })
  }
}

const isDeeper = (json: unknown, levels: number): boolean =>
  typeof json === 'object' && json !== null && (levels === 0 || Object.values(json).some((part) => isDeeper(part, levels - 1)))

const refusePromise = (returned: unknown): unknown => {
  if (classOf(returned) !== 'Promise') return returned
  // Its rejection must not end the server.
  Promise.resolve(returned).catch(() => undefined)
  throw new TypeError(`The reducer ${notAsync}.`)
}

/** A primitive has no draft, so `sum += n` would change nothing without a word. */
const requireState = (returned: unknown): unknown => {
  if (returned === undefined) throw new TypeError('The reducer must return the next state if the state is not an object.')
  return returned
}
