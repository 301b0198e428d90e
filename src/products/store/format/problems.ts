import { stateIsFull } from '../../../values/size.js'

/*
 * A problem is the message that says why a command changed nothing. Most come from reducers that threw; these come from
 * the store itself. They are logged, and other releases compare them, so their wording must not change.
 */

/** The problem of a command whose version is not the active one. */
export const outdatedProblem = 'It was made for another version of the store.'

const notInForce = 'The leader has no such reducer in force'

export const missingReducerProblem = (leader: string, type: string): string =>
  `${notInForce}: ${leader} does not know ${type}. Dispatch it again when every server has the same code.`

const earlyWrite = `${notInForce}: its reducer has not read \`version\``

/** It begins as the problem above does, so its command ends as `NotInForce` too. */
export const earlyWriteProblem = (type: string, part: string, version: number): string =>
  `${earlyWrite}, and ${type} writes a value into ${part} that the migration to version ${version} would change. Dispatch it again after ` +
  `the activation. To run it before, read \`version\` in the reducer, and write the former shape (docs/versions.md#run-new-code-on-the-old-state).`

/** The same for a command whose writes the leader cannot judge. */
export const unjudgedWriteProblem = (type: string, version: number): string =>
  `${earlyWrite}, and the migration to version ${version} fails or is missing, so it may later change what ${type} writes. Roll back, ` +
  `or mend the migration. Or read \`version\` in the reducer, and write the former shape (docs/versions.md#run-new-code-on-the-old-state).`

export const isEarlyWrite = (problem: string): boolean => problem.startsWith(earlyWrite)

export const isNotInForce = (problem: string): boolean => problem.startsWith(notInForce)

export const changesTooLarge = 'The changes of its batch would be more than twice maxStateBytes: dispatch it again, or change less at once.'

/** Why a command with an idempotency key has not reached its reducer. */
export const keyProblems = {
  DifferentCommand: 'Another command has this idempotency key.',
  TooManyKeys: 'The table of idempotency keys is full.',
  Late: 'It has waited for so long that its idempotency key may have expired.',
} as const

/** Replaces an old problem that may quote the state. */
export const expiredProblem = 'The message has expired.'

/** True for a problem of the store itself. It quotes nothing of the state, so any page may see it. */
export const isBuiltInProblem = (problem: string): boolean =>
  [outdatedProblem, stateIsFull, changesTooLarge].includes(problem) || isNotInForce(problem)

/** The reason for which the leader declines a command of due work, if the time of its row has moved meanwhile. */
export const noLongerDue = 'The row is no longer due.'
