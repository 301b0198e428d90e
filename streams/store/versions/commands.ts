import type { LoggedCommand, StoreCommand } from '../../../src/store/entry.js'
import { flawOf } from '../../../src/store/plain.js'
import { frozen, type Reducing } from '../reducing.js'
import { unawaited } from '../unawaited.js'

/**
 * Makes a command of a version from one of the version before, or returns null to refuse it. Both are as the log holds
 * them, so no schema runs after it. Every server runs it, so it must be deterministic.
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

/** The command for the active version. Null if it was made for another one, and the program does not convert it. */
export const inVersion = (
  { reducing, commandMigrations = {} }: Converting,
  logged: LoggedCommand,
  active: number,
): LoggedCommand | null => {
  if (logged.version === undefined || logged.version === active) return logged
  const { version, user, ...given } = logged
  let command: StoreCommand | null = version < active ? given : null
  try {
    for (let to = version + 1; to <= active && command !== null; to++) command = unawaited(commandMigrations[to]?.(command)) ?? null
    if (command === null || (reducing.reducerOf(command.type)?.since ?? Infinity) > active) return null
    const { type, payload } = command
    if (payload !== undefined && flawOf(payload, 'payload') !== null) return null
    return frozen({ type, ...(payload !== undefined && { payload }), ...(user !== undefined && { user }), version: active })
  } catch {
    return null // It throws the same at every server.
  }
}

/**
 * True if it is sure before the log that a command of this version is too old. The log compares only from format 3 on.
 */
export const isOutdated = (
  { commandMigrations = {} }: Converting,
  version: number | undefined,
  replica: { readonly version: number; readonly logFormat: number },
): boolean => version !== undefined && version < replica.version && (replica.logFormat < 3 || !(version + 1 in commandMigrations))
