import { kindOf } from './options/kind.js'

/*
 * A reducer may return the next state in place of writing to its draft. So in JavaScript an early `return null`, or an
 * arrow function such as `cond && …`, replaces the whole state. That may be meant, so it only gets a warning.
 */

const isObject = (value: unknown): boolean => typeof value === 'object' && value !== null

export const hasBecomePrimitive = (before: unknown, after: unknown): boolean => isObject(before) && !isObject(after)

/** A string or a number may be the data of a user, so the warning names only its kind. */
export const primitiveWarning = (reducer: string, state: string, value: unknown): string =>
  `${reducer} has returned ${typeof value === 'boolean' ? value : kindOf(value)}, which replaces ${state}. That state was an object. ` +
  'If this is a mistake, leave the reducer with a bare `return`, and give an arrow function braces. Repeats are not logged.'
