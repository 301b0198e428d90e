import { areSameBytes } from '../../platform.js'
import { after, type LogIndex, type Term } from '../ids.js'
import type { Entry } from './entry.js'
import type { Log, LogBase } from './log.js'

/*
 * Another log contradicts this one if it cannot hold all entries that are committed here. One entry of the other log
 * can prove a contradiction, because an index and a term name one log (§5.3). Terms never fall in a log, so the proof
 * also works beyond the end of this log and below its snapshot.
 */

/** A log, and how much of it is known to be committed. */
interface Committed {
  readonly log: Log
  readonly commitIndex: LogIndex
}

/** The end of a log's beginning, of which only the terms are known. */
type Base = Omit<LogBase, 'configuration'>

/** True if a log that has this term at this index contradicts this log. */
export const contradicts = ({ log, commitIndex }: Committed, index: LogIndex, term: Term): boolean => {
  if (index > commitIndex) return term < log.termAt(commitIndex)!
  return index < log.base.index ? excludes(log.base, index, term) : term !== log.termAt(index)
}

/** True if the log behind a snapshot with this base contradicts this log. */
export const contradictsBase = (own: Committed, base: Base): boolean =>
  own.commitIndex < base.index ? excludes(base, own.commitIndex, own.log.termAt(own.commitIndex)!) : contradicts(own, base.index, base.term)

/**
 * True if these entries, which follow `prev`, contradict this log. A machine that was reverted with its memory goes on
 * in its old term. So an entry that comes a second time must also have the same bytes. New entries are not compared.
 */
export const contradictsEntries = (own: Committed, prev: LogIndex, entries: ReadonlyArray<Entry>): boolean => {
  const overlap = Math.min(entries.length, own.log.lastIndex - prev)
  for (let i = 0; i < overlap; i++) {
    const [index, entry] = [after(prev, i + 1), entries[i]!]
    const held = own.log.at(index)
    if (contradicts(own, index, entry.term) || (held?.term === entry.term && !areSameBytes(held.command, entry.command))) return true
  }
  return false
}

/** True if `base` proves that its compacted log had another term at this index. */
const excludes = (base: Base, index: LogIndex, term: Term): boolean => {
  const start = base.starts?.findLast(([first]) => first <= index)
  return start === undefined ? term > (base.starts?.[0]?.[1] ?? base.term) : term !== start[1]
}
