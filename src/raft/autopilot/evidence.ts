import { after, logIndex, type LogIndex } from '../ids.js'
import type { Server } from '../state/server.js'
import { hasElapsed } from '../waits.js'

/*
 * The evidence that a voter keeps up: it has stored all that was committed `diskStallMs` ago. The measure is the past
 * of the log, and not the past of a follower or of a term. So neither a reconnection nor an election resets it.
 */

/** The log of this replica at one moment. */
export interface Mark {
  readonly at: number
  readonly commitIndex: LogIndex
  readonly lastIndex: LogIndex
}

/** A replica keeps about this many marks. */
const maxMarks = 20

const newestOld = (marks: ReadonlyArray<Mark>, { settings }: Server, now: number): Mark | undefined =>
  marks.findLast(({ at }) => hasElapsed(at, settings.diskStallMs, now))

/** Adds the present moment if a mark is due, and drops the marks that `dueIndex` will not read again. */
export const marked = (marks: ReadonlyArray<Mark>, server: Server, now: number): ReadonlyArray<Mark> => {
  const { commitIndex, log, settings } = server
  if (!hasElapsed(marks.at(-1)?.at ?? -Infinity, settings.diskStallMs / maxMarks, now)) return marks
  const oldest = newestOld(marks, server, now)?.at ?? -Infinity
  return [...marks.filter(({ at }) => at >= oldest), { at: now, commitIndex, lastIndex: log.lastIndex }]
}

/**
 * The last entry that a voter must have stored by now. If a majority stores nothing, commitIndex stands still. So an
 * entry that has waited for its commit all that time is due too. A replica that has just started has no old mark, so
 * the committed part of the log that it started with is due.
 */
export const dueIndex = (marks: ReadonlyArray<Mark>, server: Server, now: number): LogIndex => {
  const { commitIndex, log } = server
  const then = newestOld(marks, server, now)
  if (then === undefined) return logIndex(Math.min(marks[0]?.lastIndex ?? 0, commitIndex))
  const hasWaited = then.commitIndex === commitIndex && commitIndex < Math.min(then.lastIndex, log.lastIndex)
  return hasWaited ? after(commitIndex) : then.commitIndex
}
