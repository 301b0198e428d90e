import { either } from 'fp-ts'
import { leftBehind } from './division/state.js'
import { type LeaseId, noLease } from './ids.js'
import { contains, type Key } from '../service/key.js'
import type { GrantLease, NoteLeases, RevokeLease } from './leaseCommands.js'
import { keysOfLease } from './leaseTable.js'
import { headRevision } from './query.js'
import type { KvResult, LeaseNotFound } from './result.js'
import type { TimeSliced } from '../../timeSlices.js'
import { changing, type Draft, type KvStore } from './store.js'
import { deleteOf } from './write.js'

export const grantLease = ({ revision, appliedIndex, leases: table, limits }: Draft, { id, ttlMs }: GrantLease): KvResult => {
  const { maxLeases } = limits
  if (id === noLease || ttlMs === 0) return { _tag: 'Malformed', reason: 'a lease needs an id other than zero, and a time to live' }
  if (table.leases.get(id) !== undefined) return { _tag: 'LeaseExists', id }
  if (table.leases.size >= maxLeases) return { _tag: 'TooManyLeases', maxLeases }
  table.isUsed = true
  table.leases.set(id, { usedAt: appliedIndex, bytes: 0, value: { ttlMs, leftMs: null } })
  return { _tag: 'LeaseGranted', revision, id, ttlMs }
}

export function* revokingLease(draft: Draft, { id }: RevokeLease): TimeSliced<KvResult> {
  const { leases: table, keys } = draft
  // The leases of a copy end in the old group.
  if (table.leases.get(id) === undefined || draft.divisions.incoming !== null) return { _tag: 'LeaseNotFound', id }
  const attached = ownKeys(draft, id)
  yield* changing(draft, keysOfLease(table, id), (key) => deleteOf(draft, keys.get(key)!))
  table.leases.drop(id)
  return { _tag: 'LeaseRevoked', revision: headRevision(draft), deleted: attached.length }
}

/** The keys of a lease, without those that a division has left behind. */
const ownKeys = (store: KvStore, id: LeaseId): ReadonlyArray<Key> => {
  const [keys, behind] = [keysOfLease(store.leases, id), leftBehind(store)]
  return behind === null ? keys : keys.filter((key) => !contains(behind, key))
}

export const noteLeases = ({ revision, leases: table }: Draft, { left }: NoteLeases): KvResult => {
  let noted = 0
  for (const { id, leftMs } of left) {
    const lease = table.leases.get(id)
    if (lease === undefined) continue
    table.leases.set(id, { ...lease, value: { ...lease.value, leftMs } })
    noted++
  }
  return { _tag: 'LeasesNoted', revision, noted }
}

/** A lease, as the store knows it. */
export interface LeaseState {
  readonly id: LeaseId
  readonly ttlMs: number
  /** In order. */
  readonly keys: ReadonlyArray<Key>
}

/** A lease and its keys, or left if there is none. */
export const leaseOf = (store: KvStore, id: LeaseId): either.Either<LeaseNotFound, LeaseState> => {
  const lease = store.leases.leases.get(id)
  return lease === undefined
    ? either.left({ _tag: 'LeaseNotFound', id })
    : either.right({ id, ttlMs: lease.value.ttlMs, keys: ownKeys(store, id) })
}
