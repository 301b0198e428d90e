import { either } from 'fp-ts'
import { annotate, noBytes } from '../raft/annotated.js'
import * as Kind from '../raft/annotatedKinds.js'
import { deltaOf } from '../store/values/delta.js'
import { isRecord } from '../store/values/state.js'
import { type Annotation, writeJson } from './annotation.js'
import type { Code, Reduced } from './code.js'
import { compareSeed, fieldsOf, hasOnlyFields, historyWith, isPlainRecord, lacks, withEncodedFields, withFields } from './fields.js'
import type { Followed } from './follow.js'
import { areEqual, dataOf, noPieces, type Replica, storedOf, verdictOf } from './replica.js'

/*
 * Only the leader reduces, on the state at the end of its own log. If its entry commits, so have all entries before it
 * (§5.3). So an outcome is never stale, and no later code can change it.
 */

/** An entry for the log, and what applying it gives. */
export interface Decided<S> extends Followed<S> {
  readonly entry: Uint8Array
}

/** The deltas keep this format of a store's log, even when the store gets a newer one. */
const deltaRules = { logFormat: 5 }

/** Reduces a command. Whatever the user's code throws becomes its outcome. `re` goes into its annotation. */
export const decide = <S>(code: Code<S>, tip: Replica<S>, command: Uint8Array, re?: number): Decided<S> => {
  try {
    const previous = knownState(code, tip)
    const reduced = code.reduce(previous, code.decodeCommand(command), (returned) => keepLaterFields(code, tip, previous, returned))
    const [annotation, replica] = record(code, tip, previous, reduced, tip.origin !== 'Log')
    return {
      entry: annotate(Kind.Applied, command, writeJson({ ...annotation, re })),
      replica,
      verdict: { answer: { value: reduced.result } },
    }
  } catch (thrown) {
    const verdict = verdictOf(code, thrown)
    return {
      entry: annotate(Kind.Failed, command, writeJson({ ...verdict, re })),
      replica: { ...tip, pieces: noPieces, isAnnotated: true },
      verdict,
      thrown,
    }
  }
}

/** The leader's whole state as an entry. Throws if the codec does. */
export const decideWholeState = <S>(code: Code<S>, tip: Replica<S>): Decided<S> => {
  const state = knownState(code, tip)
  const [annotation, replica] = record(code, tip, state, { state, result: undefined }, true)
  return { entry: annotate(Kind.State, noBytes, writeJson(annotation)), replica, verdict: {} }
}

const record = <S>(
  code: Code<S>,
  tip: Replica<S>,
  previous: S,
  reduced: Reduced<S>,
  isWhole: boolean,
): readonly [Annotation, Replica<S>] => {
  const { state, result, isAnswer } = reduced
  const stored = keepHiddenFields(code, tip, previous, storedOf(code, state))
  const seeds = historyWith(code.seed, tip.fields)
  const hasNewSeed = seeds !== tip.fields.history
  if (tip.fields.history === null) warnOfMissingField(code, previous)
  const annotation: Annotation = {
    ...(isWhole ? { state: stored } : deltaOf(tip.stored, stored, deltaRules)[0]),
    ...((isWhole || hasNewSeed) && { seeds }),
    ...(Object.is(state, previous) && { isSame: true }),
    ...((isAnswer ?? code.isLogged(result)) && { answer: { value: result } }),
  }
  const fields = hasNewSeed ? compareSeed(code.seed, seeds) : tip.fields
  return [annotation, { origin: 'Log', stored, value: either.right(state), fields, pieces: noPieces, isAnnotated: true }]
}

/** The state for the reducer. It lacks the fields of later seeds that this codec would not write back. */
const knownState = <S>(code: Code<S>, { value, fields }: Replica<S>): S => {
  if (either.isLeft(value))
    throw new Error(`The leader cannot decode the state: deploy a codec that can. ${code.describe(value.left).text}`)
  return code.isJson || fields.later.length === 0 ? value.right : code.decode(code.encode(value.right))
}

/** An older reducer such as `({ n }) => ({ n: n + 1 })` would drop them. A `delete` on the draft counts. */
const keepLaterFields = <S>(code: Code<S>, { fields }: Replica<S>, previous: S, returned: S): S => {
  const state = withFields(returned, previous, fields.later)
  if (!Object.is(state, returned))
    code.warnOnce(
      `The reducer has returned a state without the field ${fields.later.find((field) => lacks(returned, field) && !lacks(state, field))!}, which only another release has in its seed, so it is kept. To remove it, delete it from the draft.`,
      'kept',
    )
  return state
}

/** An older codec such as `t.strict` hides them from the reducer. */
const keepHiddenFields = <S>(code: Code<S>, tip: Replica<S>, previous: S, stored: unknown): unknown => {
  const hidden = code.isJson ? [] : tip.fields.later.filter((field) => lacks(previous, field))
  if (hidden.length === 0) return stored
  const before = dataOf(code, tip)
  const isFlat = hasOnlyFields(before, new Set([...fieldsOf(previous), ...tip.fields.history!.flat()]))
  const completed = isFlat ? withEncodedFields(stored as Uint8Array, before, hidden) : null
  if (completed !== null || areEqual(before, code.encode(previous))) return completed ?? stored
  throw new Error(
    `The leader's codec would drop a field that a later seed has added (${hidden.join(', ')}): deploy code whose seed has it.`,
  )
}

/** A state of 0.5.0 does not say whether a command has deleted the field, or whether the field is new. */
const warnOfMissingField = <S>({ seed, warnOnce }: Code<S>, state: S): void => {
  const field = fieldsOf(seed).find((name) => lacks(state, name))
  if (field !== undefined)
    warnOnce(`The state of rxraft 0.5 lacks the field ${field} of the seed, so it counts as deleted. If it is new, add it with a command.`)
}

/** Only its codec can make an instance of a class, so the leader cannot add a field to one. */
export const warnOfFieldOfClass = ({ seed, warnOnce }: Code, state: unknown): void => {
  if (!isRecord(seed) || isPlainRecord(seed) || !isRecord(state)) return
  const field = Object.keys(seed).find((name) => seed[name] !== undefined && state[name] === undefined)
  if (field !== undefined)
    warnOnce(`The state is an instance of a class, and lacks the field ${field} of the seed: let its codec add that.`)
}
