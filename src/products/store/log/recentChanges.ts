import { addFootprint, budgetOf } from '../changes/footprint.js'
import type { ReplicaChange, ReplicaState } from './replica.js'

/** The latest changes of a replica, bounded in number and in bytes. */
export interface RecentChanges {
  readonly changes: ReadonlyArray<ReplicaChange>
  readonly footprint: number
  /** No change of an entry after this index is missing. */
  readonly since: number
}

export const noChangesSince = (since: number): RecentChanges => ({ changes: [], footprint: 0, since })

/** Adds the changes of the next replica, and drops the oldest. Its own may exceed the budget: it keeps them anyway. */
export const addChanges = (recent: RecentChanges, replica: ReplicaState, maxCount: number): RecentChanges => {
  if (replica.changes.length === 0) return recent
  const changes = recent.changes.concat(replica.changes)
  const budget = budgetOf(replica)
  let footprint = replica.changes.reduce(addFootprint, recent.footprint)
  let dropped = 0
  while (changes.length - dropped > maxCount || (footprint > budget && dropped < recent.changes.length))
    footprint -= changes[dropped++]!.footprint
  const since = changes.splice(0, dropped).at(-1)?.index ?? recent.since
  return { changes, footprint, since }
}
