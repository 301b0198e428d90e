import { inspect } from 'node:util'

/** Reports an error that nothing expected while a request was answered. */
export type ReportBug = (error: unknown) => void

const maxLength = 2_000
const beginning = 'A request failed because of a bug, and the server goes on. Please report this:'

export const isBugReport = (warning: string): boolean => warning.startsWith(beginning)

/** Reports each bug as one line. A client that repeats its request does not fill the log. */
export const bugReporter = (onTrouble: (warning: string) => void): ReportBug => {
  let last = ''
  return (error) => {
    // The message may quote the client, so control characters must not reach a terminal.
    const text = inspect(error)
      .slice(0, maxLength)
      .replace(/[\p{Cc}\s]+/gu, ' ')
    if (text !== last) onTrouble(`${beginning} ${text}`)
    last = text
  }
}
