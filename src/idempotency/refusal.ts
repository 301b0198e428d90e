import { type LoggedFailure, wordsOf } from '../values/failure.js'
import { stateToJson } from '../values/json.js'
import { type FirstOutcome, isShort, type KeyChange, type KeyedOutcome } from './table.js'

/**
 * The outcome of a command with its key. The leader shortens a long refusal for the table, so that the entries of 0.8.0
 * apply as they did there.
 */
export const outcomeWithKey = (outcome: FirstOutcome, keys: KeyChange | undefined): KeyedOutcome => {
  const { declined, threw } = outcome
  if (keys === undefined || fits(threw ?? declined?.reason)) return { ...outcome, keys }
  return { ...outcome, keys: { ...keys, short: threw === undefined ? { declined: { reason: longReason } } : { threw: shorten(threw) } } }
}

const longReason = 'The command was declined. Its reason had more than 4 KiB, so it is not remembered.'

const fits = (value: unknown): boolean => value === undefined || isShort(stateToJson(value))

/** The line and the place go first, because a repeat needs only the words. */
const shorten = (failure: LoggedFailure): LoggedFailure => {
  const { name, message } = wordsOf(failure)
  const words = { name, message: fits(message) ? message : `${message.slice(0, 500)}…` }
  return { text: `${failure.text.slice(0, 100)}…`, words, ...(failure.isOfCodec && { isOfCodec: true }) }
}
