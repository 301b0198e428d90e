import type { SettingName } from './config/names.js'
import type { Settings } from './config/settings.js'
import type { Io } from './io.js'
import type { CliOutcome } from './outcome.js'
import type { Output } from './readers.js'

/** The input of a command. */
export interface CommandCall {
  /** In the order of `usage`. Arguments that were left out are missing at the end. */
  readonly args: ReadonlyArray<string>
  /** Its own options by name: a text, or true or false for an option without a value. */
  readonly options: Readonly<Record<string, string | boolean | undefined>>
  readonly settings: Settings
  /** Print one line of JSON, as the last line on stdout. Everything else goes to stderr. */
  readonly json: boolean
  readonly io: Io
}

export type Command = (call: CommandCall) => Promise<CliOutcome>

/** The description of a command for `--help`. */
export interface CommandSpec {
  /** Its name and arguments: `put <key> <value>`. */
  readonly usage: string
  readonly summary: string
  /** Facts that a user must know beyond the summary. */
  readonly notes: ReadonlyArray<string>
  readonly examples: ReadonlyArray<string>
  readonly settings: ReadonlyArray<SettingName>
  /** Flags and their descriptions: `--revision <N>`. */
  readonly options: ReadonlyArray<readonly [flags: string, help: string]>
  /**
   * The outputs whose reader the command needs. When such a reader leaves, the command ends quietly. Readers of other
   * outputs may leave.
   */
  readonly endsWithout: ReadonlyArray<Output>
  /** The command itself. It is loaded only when it runs. */
  readonly load: () => Promise<Command>
  /** The same command for replicas of `openStore` and `openRaft`, if it serves key/value servers too. */
  readonly loadForReplicas?: () => Promise<Command>
}
