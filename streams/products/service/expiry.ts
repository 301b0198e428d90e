import { filter, interval, map, type Observable, scan, type SchedulerLike } from 'rxjs'
import type { Expire } from '../../../src/products/service/caller.js'
import type { Clients } from '../../../src/products/service/sessions.js'
import type { Role } from '../../../src/raft/state/role.js'
import { duringLead } from '../../server/life/whileLeading.js'

/** How many times per time to live the leader checks. So a session lasts at most an eighth too long. */
const checksPerTtl = 8

/**
 * The most sessions and idempotency keys that one command ends. So no command takes long; the next one ends the others.
 */
const maxExpired = 1024

/** A state machine that knows clients. */
interface HasClients {
  readonly appliedIndex: number
  readonly clients: { readonly [Table in 'sessions' | 'idempotencyKeys']: Pick<Clients<unknown>[Table], 'oldest'> }
}

export interface ExpiryOptions {
  readonly role$: Observable<Role['_tag']>
  readonly scheduler: SchedulerLike
  readonly store: () => HasClients
  readonly ttlMs: number
}

/**
 * The commands with which a leader ends unused sessions and idempotency keys. Times never enter the log (see `Expire`).
 * Instead the leader notes the next index on its own monotonic clock, and later names the index of one time to live
 * ago. A new leader has no notes. So a change of leader makes lifetimes longer, never shorter.
 */
export const expiry = ({ role$, store, scheduler, ttlMs }: ExpiryOptions): Observable<Expire> =>
  duringLead(
    role$,
    interval(Math.max(1, Math.ceil(ttlMs / checksPerTtl)), scheduler).pipe(
      scan((noted: ReadonlyArray<number>) => [...noted, store().appliedIndex + 1].slice(-checksPerTtl - 1), []),
      filter((noted) => noted.length > checksPerTtl),
      map((noted) => noted[0]!),
      filter((unusedSince) => hasUnused(store(), unusedSince)),
      map((unusedSince): Expire => ({ _tag: 'Expire', unusedSince, limit: maxExpired })),
    ),
  )

const hasUnused = ({ clients: { sessions, idempotencyKeys } }: HasClients, unusedSince: number): boolean =>
  [sessions.oldest(), idempotencyKeys.oldest()].some((oldest) => oldest !== null && oldest.usedAt < unusedSince)
