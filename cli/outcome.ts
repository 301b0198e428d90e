/** A value that `--json` can print. */
export type Json = string | number | boolean | null | ReadonlyArray<Json> | { readonly [name: string]: Json }

export type Details = Readonly<Record<string, Json>>

/**
 * The result of a command. Expected failures are values: `reason` is a word for programs, `message` is a sentence that
 * says what to do, and `details` has more facts for `--json`.
 */
export type CliOutcome =
  /** `text` is printed without `--json`. `exitCode` is that of a command which it ran, otherwise 0. */
  | { readonly _tag: 'Done'; readonly details: Details; readonly text: string | Uint8Array; readonly exitCode?: number }
  /** Nothing was done, or not everything. `details` say what was done. */
  | CliFailure<'Refused'>
  /** The command line has a mistake. Nothing was attempted. */
  | CliFailure<'Usage'>
  /** Unknown: it may have been done, or may still be done. */
  | CliFailure<'Unknown'>

export interface CliFailure<Tag extends 'Refused' | 'Usage' | 'Unknown'> {
  readonly _tag: Tag
  readonly reason: string
  readonly message: string
  readonly details: Details
}

/** The exit code if the outcome is unknown. */
export const unknownCode = 3
/** The exit code if no server can answer now. */
export const unansweredCode = 5

const exitCodes: Readonly<Record<Exclude<CliOutcome['_tag'], 'Done'>, number>> = { Refused: 1, Usage: 2, Unknown: unknownCode }

/** The refusals that scripts must distinguish from others: there is no such key, and no server can answer now. */
const codesOfRefusals: Readonly<Partial<Record<string, number>>> = {
  NotFound: 4,
  Unavailable: unansweredCode,
  Disconnected: unansweredCode,
  NoLeader: unansweredCode,
  NoAnswer: unansweredCode,
  NotRunning: unansweredCode,
  Timeout: unansweredCode,
}

/** The exit code of the process, for scripts. */
export const exitCodeOf = (outcome: CliOutcome): number => {
  if (outcome._tag === 'Done') return outcome.exitCode ?? 0
  return (outcome._tag === 'Refused' ? codesOfRefusals[outcome.reason] : undefined) ?? exitCodes[outcome._tag]
}

export const done = (details: Details = {}, text: string | Uint8Array = ''): CliOutcome => ({ _tag: 'Done', details, text })

/** Done: a command of the user ran, and its exit code is passed on. */
export const exited = (exitCode: number, details: Details): CliOutcome => ({
  _tag: 'Done',
  details: { ...details, exitCode },
  text: '',
  exitCode,
})

const failure =
  <Tag extends 'Refused' | 'Usage' | 'Unknown'>(_tag: Tag) =>
  (reason: string, message: string, details: Details = {}): CliFailure<Tag> => ({ _tag, reason, message, details })

export const refused = failure('Refused')
export const usage = failure('Usage')
export const unknown = failure('Unknown')

/** The outcome of a command that was to end before it had what it waited for. */
export const interrupted = refused('Interrupted', 'It was interrupted before it was done.')

/** The one line of `--json`. */
export const jsonOf = (outcome: CliOutcome): Json =>
  outcome._tag === 'Done'
    ? { ok: true, ...outcome.details }
    : { ok: false, outcome: outcome._tag, reason: outcome.reason, message: outcome.message, ...outcome.details }
