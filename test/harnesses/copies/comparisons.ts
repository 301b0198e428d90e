import type { LogIndex } from '../../../src/raft/ids.js'
import { areSameBytes } from '../../../src/platform.js'
import type { Log } from '../../../src/raft/state/log.js'
import { leaderOf } from '../../../src/raft/state/server.js'
import type { Inspection } from '../../../streams/loop/run.js'

/*
 * A request names the entry before its own ones only by index and term. After a revert with memory, two logs can have
 * other bytes there. If neither log has compacted that entry, the follower must not accept such a request, with one
 * exception (docs/guarantees.md).
 */

/** A follower has accepted a request, although its previous entry differs from the leader's. */
export interface Overlooked {
  readonly index: LogIndex
  /** It is the follower's first request of a new leader, and the follower had no reason to doubt its entries. */
  readonly isAtElection: boolean
}

/** `sender` gives the log from which a request was sent. Null if the step has overlooked nothing. */
export const overlookedIn = ({ event, before, effects }: Inspection, sender: (id: string) => Log | undefined): Overlooked | null => {
  if (event._tag !== 'Received' || event.message._tag !== 'AppendEntries') return null
  const { from, term, prevLogIndex: index } = event.message
  // An answer that names a forgotten commit deposes the leader.
  const isAccepted = effects
    .flatMap((effect) => (effect._tag === 'Send' ? effect.message : []))
    .some((answer) => answer._tag === 'AppendEntriesReply' && answer.success && answer.conflict === null)
  // The follower's last committed entry is still to come, and is then compared.
  if (index < before.commitIndex) return null
  const [held, sent] = [before.log.at(index), sender(from)?.at(index)]
  if (!isAccepted || !held || !sent || areSameBytes(held.command, sent.command)) return null
  const hasDoubt = before.isInDoubt === true || (before.role._tag === 'Leader' && before.commitIndex < before.log.lastIndex)
  const isFirst = before.log.lastTerm < term && (before.currentTerm < term || leaderOf(before) !== from)
  return { index, isAtElection: !hasDoubt && isFirst }
}
