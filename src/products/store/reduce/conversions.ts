import type { Conversions } from '../format/versioned.js'
import { type LoggedCommand, normalizeCommand, type StoreCommand } from '../format/command.js'
import { clonePlain } from '../../../values/json.js'
import { findFlaw } from '../../../values/plain.js'
import { CannotApply } from '../format/cannotApply.js'
import { frozenCopy, type RootReducer } from './rootReducer.js'
import { ignoreRejection } from '../../../values/ignoreRejection.js'
import { supports } from '../../../values/formats.js'

/**
 * Converts a command of the previous version, or returns null to refuse it. It receives the output of the schema, and
 * no schema checks its result. The leader runs it, and so does a server that checks the command of a page.
 *
 * @example
 * const toCents: CommandMigration = (command) =>
 *   command.type === 'till/paid' ? { ...command, payload: Number(command.payload) * 100 } : command
 */
export type CommandMigration = (command: StoreCommand) => StoreCommand | null

/** The application's code for commands: its reducers, and the conversions from older versions. */
export interface CommandCode {
  readonly rootReducer: RootReducer
  readonly commandMigrations?: Readonly<Record<number, CommandMigration>>
}

/** The part of an entry that brings the conversions of this code into force. */
export const conversionsOf = ({ commandMigrations = {} }: CommandCode): Conversions => {
  const conversions = Object.keys(commandMigrations).map(Number)
  return conversions.length === 0 ? {} : { conversions }
}

interface ActiveVersion {
  readonly version: number
  readonly conversions: ReadonlyArray<number>
  readonly logFormat: number
}

/** The versions through which a command is converted. Null if they do not lead to the active one. */
const stepsFrom = (version: number, inForce: ActiveVersion, own: CommandCode['commandMigrations'] = {}): ReadonlyArray<number> | null => {
  const { version: active } = inForce
  // While every replica reduced, all had to convert alike.
  const conversions = supports(inForce, 'changes') ? Object.keys(own).map(Number) : inForce.conversions
  const steps = conversions.filter((to) => to > version && to <= active)
  return steps.length === active - version ? steps : null
}

/**
 * The command for the active version. Null if it was made for another one, and the program does not convert it. Throws
 * `CannotApply` if this code lacks a conversion that is in force.
 */
export const convertCommand = (
  { rootReducer, commandMigrations = {} }: CommandCode,
  logged: LoggedCommand,
  inForce: ActiveVersion,
): LoggedCommand | null => {
  const { version: active } = inForce
  if (logged.version === undefined || logged.version === active) return logged
  const { version, user, origin, ...given } = logged
  const steps = stepsFrom(version, inForce, commandMigrations)
  if (steps === null) return null
  const missing = steps.find((to) => commandMigrations[to] === undefined)
  if (missing !== undefined)
    throw new CannotApply(
      `The log has a command of version ${version}, and the code of this server lacks commandMigrations[${missing}]: put it back. Nothing is lost.`,
    )
  try {
    // A conversion may change its command, and the leader may convert that again.
    let command: StoreCommand | null = supports(inForce, 'changes') ? clonePlain(given) : given
    for (const to of steps) command &&= ignoreRejection(commandMigrations[to]!(command)) ?? null
    if (command === null || (rootReducer.reducerOf(command.type)?.since ?? Infinity) > active) return null
    const { type, payload } = command
    if (payload !== undefined && findFlaw(payload, 'payload', supports(inForce, 'jsonValues')) !== null) return null
    return frozenCopy(normalizeCommand({ type, payload, user, version: active, origin }))
  } catch {
    return null // A conversion that throws refuses the command.
  }
}

/** True if a command of this version is too old for the log, or for this code. */
export const isOutdated = ({ commandMigrations = {} }: CommandCode, version: number | undefined, inForce: ActiveVersion): boolean =>
  version !== undefined &&
  version < inForce.version &&
  (stepsFrom(version, inForce, commandMigrations)?.some((to) => !(to in commandMigrations)) ?? true)
