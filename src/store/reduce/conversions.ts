import type { Conversions } from '../format/versioned.js'
import type { LoggedCommand, StoreCommand } from '../format/command.js'
import { flawOf } from '../values/plain.js'
import { CannotApply } from '../format/cannotApply.js'
import { frozen, type Reducing } from './rootReducer.js'
import { unawaited } from '../values/ignoreRejection.js'
import { supports } from '../format/formats.js'

/**
 * Makes a command of a version from one of the version before, or returns null to refuse it. Both are as the log holds
 * them, so no schema runs after it. The leader runs it.
 *
 * @example
 * const toCents: CommandMigration = (command) =>
 *   command.type === 'till/paid' ? { ...command, payload: Number(command.payload) * 100 } : command
 */
export type CommandMigration = (command: StoreCommand) => StoreCommand | null

export interface Converting {
  readonly reducing: Reducing
  readonly commandMigrations?: Readonly<Record<number, CommandMigration>>
}

/** The part of an entry that brings the conversions of this code into force. */
export const conversionsOf = ({ commandMigrations = {} }: Converting): Conversions => {
  const conversions = Object.keys(commandMigrations).map(Number)
  return conversions.length === 0 ? {} : { conversions }
}

interface InForce {
  readonly version: number
  readonly conversions: ReadonlyArray<number>
  readonly logFormat: number
}

/** The versions through which a command is converted. Null if they do not lead to the active one. */
const stepsFrom = (version: number, inForce: InForce, own: Converting['commandMigrations'] = {}): ReadonlyArray<number> | null => {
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
export const inVersion = (
  { reducing, commandMigrations = {} }: Converting,
  logged: LoggedCommand,
  inForce: InForce,
): LoggedCommand | null => {
  const { version: active } = inForce
  if (logged.version === undefined || logged.version === active) return logged
  const { version, user, ...given } = logged
  const steps = stepsFrom(version, inForce, commandMigrations)
  if (steps === null) return null
  const missing = steps.find((to) => commandMigrations[to] === undefined)
  if (missing !== undefined)
    throw new CannotApply(
      `The log has a command of version ${version}, and the code of this server lacks commandMigrations[${missing}]: put it back. Nothing is lost.`,
    )
  try {
    let command: StoreCommand | null = given
    for (const to of steps) command &&= unawaited(commandMigrations[to]!(command)) ?? null
    if (command === null || (reducing.reducerOf(command.type)?.since ?? Infinity) > active) return null
    const { type, payload } = command
    if (payload !== undefined && flawOf(payload, 'payload', supports(inForce, 'jsonValues')) !== null) return null
    return frozen({ type, ...(payload !== undefined && { payload }), ...(user !== undefined && { user }), version: active })
  } catch {
    return null // It throws the same at every server.
  }
}

/** True if a command of this version is too old for the log, or for this code. */
export const isOutdated = ({ commandMigrations = {} }: Converting, version: number | undefined, inForce: InForce): boolean =>
  version !== undefined &&
  version < inForce.version &&
  (stepsFrom(version, inForce, commandMigrations)?.some((to) => !(to in commandMigrations)) ?? true)
