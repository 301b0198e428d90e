import type { Write } from '../../../src/raft/effect.js'
import { InvariantViolation } from '../../../src/raft/error.js'
import { after, before, type LogIndex, logIndex, maxIndex } from '../../../src/raft/ids.js'
import { printWrite } from '../../../src/raft/print.js'
import { logAfter } from '../../../src/raft/state/chunkedLog.js'
import type { Recovered } from '../../../src/raft/state/server.js'

/* The effect of writes on the stored state. */

/** The last index of the log after `write`. Throws if the write does not continue a log that ends at `lastIndex`. */
export const lastIndexAfter = (lastIndex: LogIndex, write: Write): LogIndex => {
  const { snapshot, truncateFrom, firstIndex, entries } = write
  const end = snapshot === null || snapshot.keepsSuffix ? lastIndex : snapshot.base.index
  const kept = truncateFrom === null || truncateFrom > end ? end : before(truncateFrom)
  if (entries.length > 0 && firstIndex !== kept + 1)
    throw new InvariantViolation('what is written continues the log that is stored', printWrite(write), firstIndex)
  return after(kept, entries.length)
}

/** The stored state after `write`. */
export const afterWrite = (stored: Recovered, write: Write): Recovered => {
  const { currentTerm, votedFor, commitIndex } = stored
  const { snapshot, hardState, truncateFrom, entries } = write
  const log = snapshot === null ? stored.log : logAfter(stored.log, snapshot)
  const kept = truncateFrom === null ? log : log.truncateFrom(truncateFrom)
  return {
    currentTerm: hardState === null ? currentTerm : hardState.currentTerm,
    votedFor: hardState === null ? votedFor : hardState.votedFor,
    log: kept.append(entries),
    commitIndex: maxIndex(commitIndex, write.commitIndex),
    snapshot: snapshot === null ? stored.snapshot : { ref: snapshot.ref, size: snapshot.size },
    ...(stored.incarnation !== undefined && { incarnation: stored.incarnation }),
  }
}

/** The same writes, but fewer. A write that only appends is joined to the one before it if that only appends too. */
export const inOneAppend = (writes: ReadonlyArray<Write>): ReadonlyArray<Write> => {
  const joined: Write[] = []
  for (let first = 0; first < writes.length;) {
    let end = first + 1
    while (end < writes.length && onlyAppends(writes[end]!)) end++
    const run = writes.slice(first, end)
    const commitIndex = run.reduce((max, write) => maxIndex(max, write.commitIndex), logIndex(0))
    joined.push({ ...run[0]!, entries: run.flatMap(({ entries }) => entries), commitIndex })
    first = end
  }
  return joined
}

const onlyAppends = ({ snapshot, hardState, truncateFrom }: Write): boolean =>
  snapshot === null && hardState === null && truncateFrom === null

/** Splits a write into writes of one record each. Every prefix of them is a legal state. */
export const recordsOf = ({ snapshot, hardState, truncateFrom, firstIndex, entries }: Write): ReadonlyArray<Write> => {
  const nothing: Write = { snapshot: null, hardState: null, truncateFrom: null, firstIndex, entries: [], commitIndex: logIndex(0) }
  return [
    ...(snapshot === null ? [] : [{ ...nothing, snapshot }]),
    ...(hardState === null ? [] : [{ ...nothing, hardState }]),
    ...(truncateFrom === null ? [] : [{ ...nothing, truncateFrom }]),
    ...entries.map((entry, i) => ({ ...nothing, firstIndex: after(firstIndex, i), entries: [entry] })),
  ]
}
