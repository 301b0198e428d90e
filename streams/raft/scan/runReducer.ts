import { type Draft, Immer } from 'immer'
import { parseJson } from '../../../src/escapedKeys.js'
import { classOf } from '../../../src/options/kind.js'
import { withoutPollution } from '../../../src/pollution.js'
import { Declination } from '../../../src/scan/code.js'
import { isDecline, isReply } from '../../../src/store/reduce/reply.js'
import { jsonOf } from '../wire/json.js'
import { isMutable } from './mutableParts.js'

/** One run of a user's reducer. */
export interface ReducerRun<S> {
  readonly next: S
  readonly answer: { readonly value: unknown } | undefined
}

export const notAsync = 'must not be async: wait before you propose, and put what you get into the command'
const usePrefix = 'Give the keys that users choose a prefix.'

const immer = /* @__PURE__ */ new Immer({ autoFreeze: false })

/**
 * Runs the reducer on a draft. `complete` gets a state that the reducer has returned in place of its draft. Throws the
 * reducer's error, or a `Declination`.
 */
export const runReducer = <S, C>(
  reducer: (draft: never, command: C) => unknown,
  state: S,
  command: C,
  complete: (returned: S) => S,
): ReducerRun<S> => {
  let answer: ReducerRun<S>['answer']
  let replacement: unknown
  const recipe = (draft: unknown): unknown => {
    let returned = withoutPollution(() => refusePromise(reducer(draft as never, command)), true, usePrefix)
    if (isReply(returned)) {
      if (isDecline(returned)) throw new Declination(copyOfReply(returned.value))
      answer = { value: copyOfReply(returned.value) }
      returned = returned.state === undefined ? draft : returned.state
    }
    if (returned !== draft) replacement = returned
    return returned
  }
  const next = produce(state, recipe)
  return { next: replacement === undefined ? next : complete(next), answer }
}

const produce = <S>(state: S, recipe: (draft: unknown) => unknown): S => {
  if (typeof state !== 'object') return requireState(recipe(state)) as S
  if (!isMutable(state)) return immer.produce<S>(state, (draft) => recipe(draft) as Draft<S>)
  const returned = recipe(state)
  return returned === undefined ? state : (returned as S)
}

/** A reply travels through the log as JSON. It may hold parts of the draft, which end with the run. */
const copyOfReply = (value: unknown): unknown => {
  try {
    return value === undefined ? value : parseJson(jsonOf(value, true))
  } catch (cause) {
    const problem = (cause as Error).message.replace(/(, which JSON|: propose).*/, '')
    throw new TypeError(`\`answer\` and \`decline\` take only plain JSON, so convert the value: ${problem}.`, { cause })
  }
}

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
