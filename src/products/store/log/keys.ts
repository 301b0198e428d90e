import { freeze } from 'immer'
import type { KeyVerdict } from '../../../idempotency/admit.js'
import { defaultKeyLimits, type KeyLimits, keyLimitsOf, type KeyOptions } from '../../../idempotency/limits.js'
import { outcomeWithKey } from '../../../idempotency/refusal.js'
import { type FirstOutcome, type KeyChange, type KeyTable, tableAfter } from '../../../idempotency/table.js'
import type { LoggedResult } from '../changes/body.js'
import { isBuiltInProblem, keyProblems } from '../format/problems.js'
import { declinedProblem } from '../reduce/rootReducer.js'
import { roomForAnswers } from './batches.js'

/*
 * A store has the idempotency keys of src/idempotency. This file translates between their outcomes and its results.
 *
 * The `stateId` names the keys too: it changes whenever one comes or goes. So the compare-and-swap of the entries
 * settles each race between a command and its repeat: in one batch, between batches in flight, and across leaders.
 */

type KeyedResult = Pick<LoggedResult, 'problem' | 'reply' | 'keys'>

/** By default the keys have as much room as the answers of sessions. */
export const keyLimitsFor = (given: KeyOptions, maxStateBytes: number | null): KeyLimits => {
  const room = Math.min(roomForAnswers(maxStateBytes), defaultKeyLimits.maxBytes)
  return keyLimitsOf(given, { maxBytes: room, longBytes: room })
}

/** The key as the table has it. Each user has keys of their own, and the calls without a user share one set. */
export const keyOfUser = (key: string, user: string | undefined): string =>
  user === undefined ? `:${key}` : `${user.length}:${user}${key}`

const outcomeOf = ({ problem, reply }: KeyedResult): FirstOutcome => {
  if (reply !== undefined) return reply.isDeclined ? { declined: { reason: reply.value } } : { answer: { value: reply.value } }
  return problem === null ? {} : { threw: { text: problem } }
}

/** The result of a command that the table has answered. */
export const resultOfVerdict = ({ answer, declined, threw, refused }: KeyVerdict): LoggedResult => {
  const unreduced = { growth: 0, edit: null, isUnreduced: true } as const
  if (refused !== undefined) return { ...unreduced, problem: keyProblems[refused as keyof typeof keyProblems] }
  if (declined !== undefined)
    return { ...unreduced, problem: declinedProblem, reply: freeze({ isDeclined: true, value: declined.reason }, true) }
  return { ...unreduced, problem: threw?.text ?? null, reply: answer && freeze({ isDeclined: false, value: answer.value }, true) }
}

/** What the result of an admitted command does to the keys. A refusal of the store may pass, so it takes no key. */
export const keyChangeOf = (result: KeyedResult, admitted: KeyChange): KeyChange | undefined =>
  result.problem !== null && isBuiltInProblem(result.problem) ? undefined : outcomeWithKey(outcomeOf(result), admitted).keys

export const keysAfter = (table: KeyTable, result: KeyedResult): KeyTable => tableAfter(table, { ...outcomeOf(result), keys: result.keys })
