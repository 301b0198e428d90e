import type { HardState, Persist } from './effect.js'
import { after, type LogIndex, maxIndex, type NodeId, type WriteSeq, writeSeq } from './ids.js'
import { isVoter, voterSets } from './state/configuration.js'
import type { Recovered, Server } from './state/server.js'

/*
 * Figure 2 keeps `commitIndex` only in memory. A server that also stores it can restore its state at a start, without a
 * leader. Each write carries that index, but the last entries of a log are committed only after their write.
 */

/** What a storage holds once it has done the writes that it was given. */
export interface Stored extends HardState {
  readonly seq: WriteSeq
  readonly nextIndex: LogIndex
  readonly commitIndex: LogIndex
}

export const storedAtStart = ({ currentTerm, votedFor, log, commitIndex }: Recovered): Stored => ({
  seq: writeSeq(0),
  currentTerm,
  votedFor,
  nextIndex: after(log.lastIndex),
  commitIndex: maxIndex(commitIndex, log.base.index),
})

export const storedAfter = (stored: Stored, { seq, write }: Persist): Stored => {
  const { currentTerm, votedFor } = write.hardState ?? stored
  const nextIndex = after(write.firstIndex, write.entries.length)
  return { seq, currentTerm, votedFor, nextIndex, commitIndex: maxIndex(stored.commitIndex, write.commitIndex) }
}

/**
 * The write that stores how far the state machine has come. Null if the storage knows that already. The server's
 * `commitIndex` would be unsafe: a closing server drops the writes that wait, so its disk may keep entries that those
 * would have replaced. But a state machine gets only entries that are on this disk. A storage keeps the index only
 * beside another record, so the term and the vote are written again.
 */
export const commitWrite = (stored: Stored, { applyingIndex: commitIndex }: Server): Persist | null => {
  if (commitIndex <= stored.commitIndex) return null
  const { seq, currentTerm, votedFor, nextIndex: firstIndex } = stored
  const hardState = { currentTerm, votedFor }
  return { _tag: 'Persist', seq, write: { snapshot: null, hardState, truncateFrom: null, firstIndex, entries: [], commitIndex } }
}

/**
 * How far a server knows at its start that its log is committed. The disk of an only voter is a majority. Once that
 * configuration is committed, no other server can be elected, so nothing can replace an entry on that disk.
 */
export const committedAtStart = (id: NodeId, { incarnation = null, log, commitIndex }: Recovered): LogIndex => {
  const isOnlyVoter = voterSets(log.configuration).flat().length === 1 && isVoter(log.configuration, { id, incarnation })
  return isOnlyVoter && log.configurationIndex <= maxIndex(commitIndex, log.base.index) ? log.lastIndex : commitIndex
}
