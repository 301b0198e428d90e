import { after, type LogIndex, type Term } from '../ids.js'
import type { Entry } from './entry.js'
import type { Log, LogBase } from './log.js'

/*
 * Whether another log lacks what is committed here. An index and a term name one log (§5.3), and terms never fall in a
 * log. So one entry of the other log can prove that, also beyond the end of this log or below its snapshot.
 */

/** A log, and how much of it is known to be committed. */
interface Committed {
  readonly log: Log
  readonly commitIndex: LogIndex
}

/** True if no log with this term at this index can have all that is committed here. */
export const contradicts = ({ log, commitIndex }: Committed, index: LogIndex, term: Term): boolean => {
  if (index > commitIndex) return term < log.termAt(commitIndex)!
  return index < log.base.index ? excludes(log.base, index, term) : term !== log.termAt(index)
}

/** The same for the log that a snapshot with this base has replaced. */
export const contradictsBase = (own: Committed, base: LogBase): boolean =>
  own.commitIndex < base.index ? excludes(base, own.commitIndex, own.log.termAt(own.commitIndex)!) : contradicts(own, base.index, base.term)

/**
 * The same for the entries after `prev`. A machine that was reverted with its memory goes on in its old term, so an
 * entry that comes a second time must also have the same bytes. New entries cost nothing.
 */
export const contradictsEntries = (own: Committed, prev: LogIndex, entries: ReadonlyArray<Entry>): boolean => {
  const overlap = Math.min(entries.length, own.log.lastIndex - prev)
  for (let i = 0; i < overlap; i++) {
    const [index, entry] = [after(prev, i + 1), entries[i]!]
    const held = own.log.at(index)
    if (contradicts(own, index, entry.term) || (held?.term === entry.term && !hasSameBytes(held, entry))) return true
  }
  return false
}

/** True if the log that ends in `base` had no entry of this term at this index. */
const excludes = (base: LogBase, index: LogIndex, term: Term): boolean => {
  const start = base.starts?.findLast(([first]) => first <= index)
  return start === undefined ? term > (base.starts?.[0]?.[1] ?? base.term) : term !== start[1]
}

const hasSameBytes = ({ command: a }: Entry, { command: b }: Entry): boolean => {
  if (a === b) return true
  if (a.length !== b.length) return false
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false
  return true
}
