/**
 * A message to a service through `applyCh`: the next committed command, or a snapshot that replaces all commands up to
 * and including `snapshotIndex`.
 *
 * @example
 * const shown = (msg: ApplyMsg<string>) =>
 *   msg.commandValid ? `command ${msg.commandIndex}: ${msg.command}` : `snapshot of all up to ${msg.snapshotIndex}`
 */
export type ApplyMsg<C = unknown> = CommandMsg<C> | SnapshotMsg

/**
 * A committed command.
 *
 * @example
 * const log: string[] = []
 * const take = ({ commandIndex, command }: CommandMsg<string>) => (log[commandIndex] = command)
 */
export interface CommandMsg<C = unknown> {
  readonly commandValid: true
  readonly snapshotValid: false
  readonly command: C
  readonly commandIndex: number
}

/** A snapshot that replaces the commands before it. */
export interface SnapshotMsg {
  readonly commandValid: false
  readonly snapshotValid: true
  readonly snapshot: Uint8Array
  readonly snapshotTerm: number
  readonly snapshotIndex: number
}
