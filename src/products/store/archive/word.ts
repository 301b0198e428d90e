import { itemsOf } from '../dispatch/queue.js'
import type { Segment } from './names.js'
import { appendEntries, maxSegmentBytes, oldestOf, tailOf } from './tail.js'
import { relistMs, type WriterState } from './writerState.js'

/*
 * The leader's word names each segment that it has uploaded, and so spares the followers most listings. Guarantees:
 *
 *  1. a follower trusts a leader only after it has listed one of those segments, because each may have its own sink;
 *  2. it keeps the promised entries until its own listing shows them, and begins that listing within `relistMs`;
 *  3. it uploads the promised entries that the listing lacks, and stops trusting that leader.
 */

export const hearWord = (before: WriterState, term: number, { name, after, index }: Segment, now: number): WriterState => {
  const former = before.word?.term === term ? before.word : null
  const isContinued = former !== null && former.after <= after && after <= former.index
  const word = { term, name, after: isContinued ? former.after : after, index, isTrusted: former?.isTrusted ?? false }
  const state = { ...before, word }
  const isHealthy = state.role === 'Follower' && state.baseMissingAt === null && state.problems.round === null
  const coversOldest = word.after < (oldestOf(state.tail)?.index ?? 0)
  return word.isTrusted && isHealthy && coversOldest && state.promised.bytes < maxSegmentBytes ? promisedUpTo(state, index, now) : state
}

const promisedUpTo = (state: WriterState, index: number, now: number): WriterState => {
  const entries = itemsOf(state.tail.entries)
  const covered = entries.filter((entry) => entry.index <= index)
  return {
    ...state,
    tail: tailOf(entries.slice(covered.length)),
    promised: appendEntries(state.promised, covered),
    saved: covered.at(-1) ?? state.saved,
    checkAt: Math.min(state.checkAt, now + relistMs(state)),
  }
}

/** Puts the promised entries back into the tail, where a listing decides about them. */
export const recallPromised = (state: WriterState): WriterState =>
  state.promised.entries.size === 0
    ? state
    : { ...state, tail: appendEntries(state.promised, itemsOf(state.tail.entries)), promised: tailOf([]) }

/** Compares the word with a listing, whose entries have left the tail already. */
export const judgeWord = (state: WriterState, listed: ReadonlyArray<Segment>): WriterState => {
  const { word, tail } = state
  if (word === null) return state
  const isBroken = (oldestOf(tail)?.index ?? Infinity) <= word.index
  const isTrusted = !isBroken && (word.isTrusted || listed.some(({ name }) => name === word.name))
  return { ...state, word: { ...word, isTrusted } }
}
