import type { Configuration } from './configuration.js'
import type { Entry } from './entry.js'
import { type LogIndex, logIndex, maxIndex, minIndex, nextTerm, type Term } from '../ids.js'
import { maxTermStarts, type TermStarts } from './termStarts.js'

/**
 * The base of a log, before its first entry: index and term of the last entry that a snapshot replaced (Figure 13's
 * lastIncludedIndex and lastIncludedTerm), and the configuration at that point (§7). In a new cluster index and term
 * are 0, and the configuration is the first.
 */
export interface LogBase {
  readonly index: LogIndex
  readonly term: Term
  readonly configuration: Configuration
  /** Where the last terms up to `index` began. A storage that drops this field notices fewer other histories. */
  readonly starts?: TermStarts
}

/** How much of a log to read at once. The first entry is always given, so that a large one cannot block the log. */
export interface ReadLimit {
  readonly maxEntries: number
  readonly maxBytes: number
}

/**
 * The log, a persistent value: every change gives a new log and leaves the old one valid.
 * Guarantees:
 *
 *  1. entries stand at consecutive indexes from `base.index + 1` to `lastIndex`;
 *  2. their terms never decrease, starting from `base.term`;
 *  3. two logs of one server that hold the same term at one index are equal up to it (Log Matching, §5.3);
 *  4. appending, truncating, compacting and reading cost the same whatever the length;
 *  5. entries that `compactTo` dropped can be collected as soon as no older value of the log is held.
 */
export interface Log extends Iterable<Entry> {
  /** The index, the term and the configuration just before the first entry. */
  readonly base: LogBase
  /** The index of the last entry, or `base.index` if there is none. */
  readonly lastIndex: LogIndex
  /** The term of the last entry, `base.term` where there is none. */
  readonly lastTerm: Term
  /** The sizes of all commands in it, in bytes. */
  readonly bytes: number
  /** The latest configuration in the log, committed or not: a server uses it (§6). */
  readonly configuration: Configuration
  /** Where the latest configuration stands; `base.index` if no entry holds a configuration. */
  readonly configurationIndex: LogIndex
  /** The configuration that was in force at `index`. */
  configurationAt(index: LogIndex): Configuration
  /**
   * The term at `index`: 0 at 0, so that the consistency check needs no special case; null before the base or after the
   * end.
   */
  termAt(index: LogIndex): Term | null
  /** The entry at `index`; undefined where the log holds none. */
  at(index: LogIndex): Entry | undefined
  /** Entries from `index` on, as many as `limit` allows; none where the log holds none. */
  from(index: LogIndex, limit?: ReadLimit): ReadonlyArray<Entry>
  /** The sizes of the commands from `index` to the end, in bytes. */
  bytesFrom(index: LogIndex): number
  /** The first index whose term is `t` or newer; `lastIndex + 1` if there is none. By binary search. */
  firstIndexOf(t: Term): LogIndex
  /** A log with these entries after its last; this one stays as it is. */
  append(entries: ReadonlyArray<Entry>): Log
  /** "delete the existing entry and all that follow it" (§5.3). */
  truncateFrom(index: LogIndex): Log
  /** Forgets the entries up to and including `index`, which become the base (§7). */
  compactTo(index: LogIndex): Log
}

/** The last index up to which two logs of one server are equal, found by binary search (guarantee 3). */
export const commonPrefix = (a: Log, b: Log): LogIndex => lastShared(a, b, (index) => a.termAt(index) === b.termAt(index))

/**
 * The last index up to which `b`, which came from `a`, holds the identical entries: these need not be written again. It
 * does not rely on guarantee 3, which a server that lies can break.
 */
export const keptPrefix = (a: Log, b: Log): LogIndex => lastShared(a, b, (index) => a.at(index) === b.at(index))

const lastShared = (a: Log, b: Log, isShared: (index: LogIndex) => boolean): LogIndex => {
  let low: number = maxIndex(a.base.index, b.base.index)
  let high: number = minIndex(a.lastIndex, b.lastIndex)
  // The most common case: one log continues the other.
  if (low >= high || isShared(logIndex(high))) return logIndex(high)
  while (low < high) {
    const middle = Math.ceil((low + high) / 2)
    if (isShared(logIndex(middle))) low = middle
    else high = middle - 1
  }
  return logIndex(low)
}

/** The `starts` of a base at `index`. They cover the present base and the entries up to `index`. */
export const startsUpTo = (log: Log, index: LogIndex): TermStarts => {
  const { base } = log
  const starts: [LogIndex, Term][] = [...(base.starts ?? [[base.index, base.term]])]
  for (let first = log.firstIndexOf(nextTerm(base.term)); first <= index; first = log.firstIndexOf(nextTerm(log.termAt(first)!)))
    starts.push([first, log.termAt(first)!])
  return starts.slice(-maxTermStarts)
}
