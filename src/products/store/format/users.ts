import { InvalidOption } from '../../../options/invalidOption.js'

/** The longest id of a user. */
export const maxUserLength = 256

/** Throws `InvalidOption` unless the value can be the id of a user. */
export const checkUser = (name: string, user: unknown): void => {
  if (typeof user !== 'string' || user === '' || user.length > maxUserLength)
    throw new InvalidOption(name, `must be the id of a user: a string of 1 to ${maxUserLength} characters`)
}
