import type { StoreCommand } from '../../../../../src/products/store/format/command.js'
import type { CommandCode } from '../../../../../src/products/store/reduce/conversions.js'
import { canonical, type Change } from './history.js'

/** The code of the newest release. */
export type Code = CommandCode & { readonly version?: number }

/** The texts by which a dispatch is matched with a command in the log. Equal commands of a user share them. */
export interface CommandKeys {
  /** Names the user and the type. */
  readonly ofType: string
  /** Names the payload too. */
  readonly ofPayload: string
}

/** The key under which the log must have a dispatch. A schema may change the payload, also by a clock. */
export const keyOfDispatch = (code: Code, given: StoreCommand, user: string | null, version: number | undefined): string => {
  const command = inNewestVersion(code, given, version)
  const { ofType, ofPayload } = keysOf(command, user)
  return isKeptBySchema(code, command) ? ofPayload : ofType
}

export const keysOfDispatch = (code: Code, given: StoreCommand, user: string | null, version: number | undefined): CommandKeys =>
  keysOf(inNewestVersion(code, given, version), user)

/** A command that names a version counts as one of the version that has reduced it. So a missed conversion shows. */
export const keysOfChange = (code: Code, { command, version }: Change): CommandKeys =>
  keysOfDispatch(code, command!, command!.user ?? null, command!.version === undefined ? undefined : version)

const keysOf = ({ type, payload }: StoreCommand, user: string | null): CommandKeys => ({
  ofType: canonical([user, type]),
  ofPayload: canonical([user, type, payload]),
})

const inNewestVersion = (code: Code, { type, payload }: StoreCommand, version: number | undefined): StoreCommand => {
  if (version === undefined || version >= (code.version ?? 1)) return { type, payload }
  const converted = code.commandMigrations?.[version + 1]?.({ type, payload }) ?? null
  if (converted === null) return { type: `${type} of version ${version}`, payload }
  return inNewestVersion(code, converted, version + 1)
}

const isKeptBySchema = ({ rootReducer }: Code, command: StoreCommand): boolean => {
  try {
    return canonical(rootReducer.validate(command).command.payload) === canonical(command.payload)
  } catch {
    return false // It is a command of the previous release.
  }
}
