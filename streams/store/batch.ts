import { InvalidOption } from '../base/options/invalidOption.js'

/** The longest id of a user. */
const maxUserLength = 256

/** Throws `InvalidOption` unless the value can be the id of a user. */
export const checkUser = (name: string, user: unknown): void => {
  if (typeof user !== 'string' || user === '' || user.length > maxUserLength)
    throw new InvalidOption(name, `must be the id of a user: a text of 1 to ${maxUserLength} characters`)
}

/** Why commands cannot have a user in a log of this format; null if they can. */
export const whyNoUsers = ({ version, logFormat = 1 }: { readonly version: number; readonly logFormat?: number }): string | null =>
  logFormat >= 2
    ? null
    : `An older release of rxraft began this store, so its commands have no users yet: upgrade every server, or give each \`version: ${version + 1}\`.`

/** The JSON of a command, with its user. */
export const withUser = (command: string, user: string): string => `${command.slice(0, -1)},"user":${JSON.stringify(user)}}`

/** The same with the version that it was made for, if there is one. */
export const withVersion = (command: string, version: number | undefined): string =>
  version === undefined ? command : `${command.slice(0, -1)},"version":${version}}`

interface Batch {
  readonly session: number
  readonly serial: number
  /** As JSON. */
  readonly commands: ReadonlyArray<string>
  readonly hasUsers?: boolean
  readonly hash?: number | undefined
}

/** The entry of a batch, as JSON (`LoggedReduce`). */
export const batchText = ({ session, serial, commands, hasUsers = false, hash }: Batch): string => {
  const tag = hasUsers ? 'ReduceWithUsers' : 'Reduce'
  return `{"_tag":"${tag}","session":${session},"serial":${serial},"commands":[${commands.join()}]${hash === undefined ? '' : `,"hash":${hash}`}}`
}
