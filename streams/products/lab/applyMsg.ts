/**
 * A message to a service through `applyCh`: the next committed command, or a snapshot that replaces all commands up to
 * and including `snapshotIndex`.
 */
export type ApplyMsg<C = unknown> = CommandMsg<C> | SnapshotMsg

/** A committed command. */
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
