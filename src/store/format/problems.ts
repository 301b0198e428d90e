import { stateIsFull } from './size.js'

/* The problems of commands that no reducer has thrown. The log holds them as texts, which releases share. */

/** The problem of a command whose version is not the active one. */
export const outdated = 'It was made for another version of the store.'

const notInForce = 'The leader has no such reducer in force'

export const lacksReducer = (leader: string, type: string): string =>
  `${notInForce}: ${leader} does not know ${type}. Dispatch it again when every server has the same code.`

export const isNotInForce = (problem: string): boolean => problem.startsWith(notInForce)

export const changesTooLarge = 'The changes of its batch would be more than twice maxStateBytes: dispatch it again, or change less at once.'

/** True for a problem that quotes nothing of the state. */
export const isOfStore = (problem: string): boolean => [outdated, stateIsFull, changesTooLarge].includes(problem) || isNotInForce(problem)
