import { type Observable, throwError } from 'rxjs'
import { WatchError } from '../streams/kv.js'
import { type Details, type CliFailure, refused } from './outcome.js'

/** The errors with which a command can end. Errors of storage, network and HTTP have this form. */
export interface CommandError {
  readonly _tag: string
  readonly message: string
  /** More facts for `--json`. */
  readonly details?: Details
}

const isCommandError = (error: unknown): error is CommandError =>
  typeof error === 'object' &&
  error !== null &&
  '_tag' in error &&
  typeof error._tag === 'string' &&
  'message' in error &&
  typeof error.message === 'string'

/** Fails with `error`, a plain value. */
export const refuse = (error: CommandError): Observable<never> => throwError((): unknown => error)

/** Turns an expected refusal into a value. Any other error is a bug, and is thrown on with its stack. */
export const expected = (error: unknown): CommandError => {
  if (isCommandError(error)) return error
  if (error instanceof WatchError) {
    const { _tag, ...details } = error.reason
    return { details, _tag, message: error.message }
  }
  // The library refuses an option that cannot work.
  if (error instanceof Error && error.name === 'InvalidOption') return { _tag: error.name, message: error.message }
  if (Error.isError(error) && 'syscall' in error && 'path' in error)
    return { _tag: 'UnusablePath', message: `A path cannot be used (${error.message}): check its name, its kind and its permissions.` }
  throw error
}

/** What is wrong, without what to do. */
export const firstSentence = ({ message }: CommandError): string => `${message.split('. ')[0] ?? ''}.`

export const refusedBy = (error: unknown): CliFailure<'Refused'> => {
  const { _tag, message, details } = expected(error)
  return refused(_tag, message, details)
}

/**
 * For a command that examines a directory. It starts no server, so it advises no other directory. How to make a missing
 * server depends on what runs there, so it does not say.
 */
export const refusedAtDirectory = (error: unknown): CliFailure<'Refused'> => {
  const found = expected(error)
  if (found._tag === 'Locked') return refused(found._tag, `${firstSentence(found)} Stop that server first. Nothing was done.`)
  if (found._tag !== 'NotBootstrapped') return refusedBy(found)
  return refused(found._tag, `${firstSentence(found)} Check the path. If its disk is lost, see docs/repairs.md.`)
}
