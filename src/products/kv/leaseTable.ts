import type { LeaseId } from './ids.js'
import type { Key } from '../service/key.js'
import type { KeyValue } from './keyValue.js'
import { PersistentTree } from '../service/persistentTree.js'
import { byString } from '../service/order.js'
import type { TimeSliced } from '../../timeSlices.js'
import { afterEveryKey, emptyTree, pairsPerTimeSlice } from './tree.js'
import { UsedTable } from '../service/usedTable.js'

/** A lease, as the log made it. The clock of the leader decides when it ends. */
export interface Lease {
  readonly ttlMs: number
  /** The time that it had left when that was last noted; null: all of it. */
  readonly leftMs: number | null
}

/** The time to live of a shard's copy of a lease. No clock reaches it: the copy ends with the lease in group 0. */
export const copyTtlMs = 2 ** 50 + 1

/**
 * The leases and their keys. Guarantees:
 *
 *  1. a key belongs to the lease that its present version names, and to no other;
 *  2. the log alone decides which leases there are.
 */
export interface LeaseTable {
  /** True since the first lease was granted. Snapshots then have a section for leases. */
  isUsed: boolean
  /** In the order in which they were granted. */
  readonly leases: UsedTable<LeaseId, Lease>
  /** Each key under the id of its lease and itself, so the keys of a lease are neighbours. */
  keys: PersistentTree<string, Key>
}

export const noLeases = (): LeaseTable => ({
  isUsed: false,
  leases: UsedTable.empty<LeaseId, Lease>(byString, emptyTree),
  keys: PersistentTree.empty<string, Key>(byString, emptyTree),
})

export const forkLeases = ({ isUsed, leases, keys }: LeaseTable): LeaseTable => ({ isUsed, leases: leases.fork(), keys })

export const sealLeases = ({ leases, keys }: LeaseTable): void => {
  leases.seal()
  keys.seal()
}

/** A key has another version now: it leaves the lease of the old one, and joins that of the new one. */
export const moveKey = (table: LeaseTable, old: KeyValue | null, kv: KeyValue | null): void => {
  if (old?.lease === kv?.lease) return
  table.keys = table.keys.edit()
  if (old?.lease !== undefined) table.keys.delete(old.lease + old.key, old.key)
  if (kv?.lease !== undefined) table.keys.set(kv.lease + kv.key, kv.key, undefined)
}

/** The keys of a lease, in order. */
export const keysOfLease = ({ keys }: LeaseTable, id: LeaseId): ReadonlyArray<Key> => {
  const found: Key[] = []
  keys.forRange(id, id + afterEveryKey, false, (_, key) => void found.push(key))
  return found
}

export const hasKeys = ({ keys }: LeaseTable, id: LeaseId): boolean =>
  keys.forRange(id, id + afterEveryKey, false, () => ({ break: 1 })) > 0

/** False if a key names a lease that is not there: no log leads to such a table. */
export function* everyKeyHasLease({ leases, keys }: LeaseTable): TimeSliced<boolean> {
  let count = 0
  for (const [leaseKey] of keys.copy().entries()) {
    if (leases.get(leaseKey.slice(0, 16) as LeaseId) === undefined) return false
    if (++count % pairsPerTimeSlice === 0) yield
  }
  return true
}
