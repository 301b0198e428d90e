import { either } from 'fp-ts'
import type { KeyRefusal } from '../../src/idempotency/admit.js'
import { lazy } from '../../src/lazy.js'
import { isBytes } from '../../src/options/kind.js'
import { contentIn, hasCommand } from '../../src/raft/annotated.js'
import type { LogIndex } from '../../src/raft/ids.js'
import type { CommandVerdict } from '../../src/scan/annotation.js'
import type { Code, Forms, ReduceOptions } from '../../src/scan/code.js'
import { editedCommand } from '../../src/scan/edit.js'
import type { Followed } from '../../src/scan/follow.js'
import type { Replica } from '../../src/scan/replica.js'
import type { LoggedFailure } from '../../src/values/failure.js'
import { watchDates } from './dateWatch.js'
import { plainErrorOf } from './failure.js'

/** The result that the state machine of a `scanMachine` gives for a command. */
export type MachineOutcome<R = unknown> =
  | CommandOutcome<R>
  /** The command has the idempotency key of an earlier one, whose outcome this is. */
  | { readonly _tag: 'Repeat'; readonly first: CommandOutcome<R> }
  | { readonly _tag: 'KeyRefused'; readonly why: KeyRefusal }

export type CommandOutcome<R = unknown> =
  | { readonly _tag: 'Applied'; readonly index: LogIndex; readonly result: R }
  | { readonly _tag: 'Declined'; readonly index: LogIndex; readonly reason: unknown }
  | ({ readonly _tag: 'Threw'; readonly index: LogIndex; readonly error: () => unknown } & LoggedFailure)
  /** The command is applied, but the code of this server has thrown `cause` in place of a result. */
  | { readonly _tag: 'NoResult'; readonly index: LogIndex; readonly cause: unknown }

/** The outcome of an entry that has led from `before` to `followed`. Undefined if no client has proposed it. */
export const outcomeOf = <S>(
  code: Code<S>,
  index: LogIndex,
  entry: Uint8Array,
  before: Replica<S>,
  followed: Followed<S>,
): MachineOutcome | undefined => {
  const { verdict } = followed
  if (verdict.refused !== undefined) return { _tag: 'KeyRefused', why: verdict.refused }
  if (verdict.isRepeat === true) return { _tag: 'Repeat', first: rememberedOutcome(index, verdict) }
  return hasCommand(entry) ? commandOutcome(code, index, entry, before, followed) : undefined
}

/** No code of the user's runs for a repeat, because it would see a later state. */
const rememberedOutcome = (index: LogIndex, { answer, declined, threw }: CommandVerdict): CommandOutcome => {
  if (declined !== undefined) return { _tag: 'Declined', index, reason: declined.reason }
  if (threw !== undefined) return { _tag: 'Threw', index, ...threw, error: lazy(() => plainErrorOf(threw)) }
  return { _tag: 'Applied', index, result: answer?.value }
}

const commandOutcome = <S>(
  code: Code<S>,
  index: LogIndex,
  entry: Uint8Array,
  before: Replica<S>,
  followed: Followed<S>,
): CommandOutcome => {
  const { edit, declined, threw, keys } = followed.verdict
  const answer = followed.computed ?? followed.verdict.answer
  if (answer !== undefined) return { _tag: 'Applied', index, result: answer.value }
  if (declined !== undefined) return { _tag: 'Declined', index, reason: declined.reason }
  if (threw !== undefined) return { _tag: 'Threw', index, ...threw, error: errorOf(code, entry, before, threw, followed.thrown) }
  // A repeat cannot get the state, so the first call does not either.
  if (keys !== undefined && code.result === undefined) return { _tag: 'Applied', index, result: undefined }
  try {
    const state = stateOf(followed.replica)
    if (code.result === undefined) return { _tag: 'Applied', index, result: state }
    return { _tag: 'Applied', index, result: code.result(state, editedCommand(code, contentIn(entry), edit), stateOf(before)) }
  } catch (cause) {
    return { _tag: 'NoResult', index, cause }
  }
}

const stateOf = <S>({ value }: Replica<S>): S => {
  if (either.isLeft(value)) throw value.left
  return value.right
}

/**
 * The log has only the words of an error. So the proposer's server runs the reducer again, for an error with its class
 * and its fields. If other code gives other words, the log decides.
 */
const errorOf = <S>(code: Code<S>, entry: Uint8Array, before: Replica<S>, failure: LoggedFailure, thrown: unknown): (() => unknown) =>
  lazy(() => {
    if (thrown !== undefined) return thrown
    try {
      const state = stateOf(before)
      code.reduce(state, code.decodeCommand(contentIn(entry)), asChecked(code, { state, stored: before.stored }))
    } catch (again) {
      if (code.describe(again).text === failure.text) return again
    }
    return plainErrorOf(failure)
  })

/** The leader has checked this state. If the codec saw all of it again, bad input could block this server. */
const asChecked = <S>({ layout }: Code<S>, forms: Forms<S>): ReduceOptions<S> =>
  layout === null || forms.stored === undefined || isBytes(forms.stored)
    ? {}
    : { checked: { ...forms, carries: false, dates: watchDates(forms) } }
