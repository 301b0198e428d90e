import type { CheckOf } from './checker.js'
import { Moved } from './moved.js'
import { logIndex } from '../../../src/raft/ids.js'

/**
 * I8: if one server knows that an entry is committed, no server ever knows another entry at that index as committed
 * (§5.4).
 *
 * @example
 * merge(...servers.map(({ inspect$ }) => inspect$)).pipe(checking(committedStays)).subscribe(({ message }) => alarm(message))
 * // n2 has an entry of term 3 committed at 5, where one of term 2 is committed
 */
export const committedStays: CheckOf = (record) => ({
  name: 'what is committed never changes (§5.4)',
  moved: Moved.commitIndex | Moved.started | Moved.log | Moved.roleOrSnapshots,
  see: ({ before, after: { id, refused, log, commitIndex, snapshots } }) => {
    // A server does not let a leader replace committed entries. In a cluster without strangers, no leader tries.
    if (refused !== undefined && refused !== before.refused)
      return `${refused.leader} leads, and would replace what ${id} knows to be committed, up to ${commitIndex}`
    const { conflict } = record
    if (conflict !== null)
      return `${id} has ${conflict.is === null ? 'no entry' : `an entry of term ${conflict.is}`} committed at ${conflict.index}, where one of term ${conflict.was} is committed`
    // The server's own snapshot ends with the entry that was committed there.
    const taken = snapshots === before.snapshots ? null : snapshots.taking
    const last = taken === null ? undefined : record.committed.at(taken.base.index)
    if (last !== undefined && last.term !== taken!.base.term)
      return `${id} takes a snapshot of ${taken!.base.index}/${taken!.base.term}, where an entry of term ${last.term} is committed`
    // The server's own log, if it changed below its commit index.
    const own = before.log === log ? undefined : record.committed.at(commitIndex)
    if (own === undefined || commitIndex <= log.base.index || log.termAt(logIndex(commitIndex)) === own.term) return null
    return `${id} has an entry of term ${log.termAt(commitIndex) ?? '-'} at ${commitIndex}, where one of term ${own.term} is committed`
  },
})
