import { findMisspelling } from '../../src/options/misspelt.js'

/** The only place where the library writes to the console: for a mistake that the program would never notice. */
export const warn = (message: string): void => console.warn(`rxraft: ${message}`)

/**
 * `checkSpelling` for the options that a function has gained after its release. It only warns, because a program from
 * before may have a key of its own that is near one of them.
 */
export const warnOfMisspelling = (options: object, added: ReadonlyArray<string>): void => {
  const mistake = findMisspelling(options, added)
  if (mistake !== null) warn(mistake.message)
}
