import { InvalidOption } from '../../options/invalidOption.js'
import { supports } from './formats.js'

/** The longest id of a user. */
export const maxUserLength = 256

/** Throws `InvalidOption` unless the value can be the id of a user. */
export const checkUser = (name: string, user: unknown): void => {
  if (typeof user !== 'string' || user === '' || user.length > maxUserLength)
    throw new InvalidOption(name, `must be the id of a user: a string of 1 to ${maxUserLength} characters`)
}

/** Why commands cannot have a user in a log of this format; null if they can. */
export const whyNoUsers = ({ version, logFormat }: { readonly version: number; readonly logFormat?: number }): string | null =>
  supports({ logFormat }, 'users')
    ? null
    : `An older release of rxraft began this store, so its commands have no users yet: upgrade every server, or give each \`version: ${version + 1}\`.`
