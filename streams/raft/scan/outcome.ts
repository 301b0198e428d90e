import { either } from 'fp-ts'
import { lazy } from '../../../src/lazy.js'
import { contentIn } from '../../../src/raft/annotated.js'
import type { LogIndex } from '../../../src/raft/ids.js'
import type { Code, Failure } from '../../../src/scan/code.js'
import { editedCommand } from '../../../src/scan/edit.js'
import type { Followed } from '../../../src/scan/follow.js'
import type { Replica } from '../../../src/scan/replica.js'

/** The result that the state machine of a `scanMachine` gives for a command. */
export type Outcome<R = unknown> =
  | { readonly _tag: 'Applied'; readonly index: LogIndex; readonly result: R }
  | { readonly _tag: 'Declined'; readonly index: LogIndex; readonly reason: unknown }
  | { readonly _tag: 'Threw'; readonly index: LogIndex; readonly text: string; readonly error: () => unknown }
  /** The command is applied, but the code of this server has thrown `cause` in place of a result. */
  | { readonly _tag: 'NoResult'; readonly index: LogIndex; readonly cause: unknown }

/** The outcome of an entry that has led from `before` to `followed`. */
export const outcomeOf = <S>(code: Code<S>, index: LogIndex, entry: Uint8Array, before: Replica<S>, followed: Followed<S>): Outcome => {
  const { answer, edit, declined, threw } = followed.verdict
  if (answer !== undefined) return { _tag: 'Applied', index, result: answer.value }
  if (declined !== undefined) return { _tag: 'Declined', index, reason: declined.reason }
  if (threw !== undefined) return { _tag: 'Threw', index, text: threw.text, error: errorOf(code, entry, before, threw, followed.thrown) }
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
const errorOf = <S>(code: Code<S>, entry: Uint8Array, { value }: Replica<S>, { text }: Failure, thrown: unknown): (() => unknown) =>
  lazy(() => {
    if (thrown !== undefined) return thrown
    try {
      if (either.isRight(value)) code.reduce(value.right, code.decodeCommand(contentIn(entry)))
    } catch (again) {
      if (code.describe(again).text === text) return again
    }
    const [, name = 'Error', message = text] = /^(\w+): (.*)/.exec(text) ?? []
    return Object.assign(new Error(message), { name })
  })
