import { InvalidReply, InvalidState } from '../../src/scan/code.js'
import { type LoggedFailure, wordsOf } from '../../src/values/failure.js'
import { isInstance, unlessThrown } from '../../src/thrown.js'
import { describeThrown, placeOf } from '../base/text/thrown.js'

/** An error may quote the whole state. */
const maxMessageLength = 65_536
const maxNameLength = 100

/** A thrown value as the log keeps it. */
export const failureOf = (thrown: unknown): LoggedFailure => {
  // These two are thrown after the reducer has returned, so no frame is in the user's code.
  const place = isInstance(thrown, InvalidState) || isInstance(thrown, InvalidReply) ? undefined : placeOf(thrown)
  const line = { text: describeThrown(thrown), place: place && describeThrown(place) }
  const implied = wordsOf(line)
  const name = textIn(thrown, 'name')?.slice(0, maxNameLength) ?? 'Error'
  const message = (typeof thrown === 'string' ? thrown : textIn(thrown, 'message'))?.slice(0, maxMessageLength) ?? line.text
  return name === implied.name && message === implied.message ? line : { ...line, words: { name, message } }
}

const textIn = (thrown: unknown, field: 'name' | 'message'): string | undefined => {
  const value = unlessThrown((): unknown => (thrown as Error)[field])
  return typeof value === 'string' ? value : undefined
}

/** An error for a caller that cannot get the very one that was thrown. */
export const plainErrorOf = (failure: LoggedFailure): Error => {
  const { name, message } = wordsOf(failure)
  return Object.assign(new Error(message), { name })
}
