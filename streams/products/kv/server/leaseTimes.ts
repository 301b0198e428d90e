import type { SchedulerAction, SchedulerLike, Subscription } from 'rxjs'
import type { LeaseId } from '../../../../src/products/kv/ids.js'
import { copyTtlMs, type Lease } from '../../../../src/products/kv/leaseTable.js'
import type { KvStore } from '../../../../src/products/kv/store.js'

export interface LeaseTimesOptions {
  readonly store: () => KvStore
  readonly scheduler: SchedulerLike
  /** More time for leases that no client could renew. */
  readonly graceMs: number
  /** Asks for the end of a lease. It is called again until the lease has ended. */
  readonly end: (id: LeaseId) => void
}

/** Leases that end in the same tenth of a second share a timer. So a lease may end that much late. */
const slotMs = 100
/** A lease is looked at this often, however long it lasts. So a revoked one is forgotten within this time. */
const maxLookMs = 60_000
/** The time until the end of a lease is asked for again. */
const retryMs = 500
/** The most ends that are asked for at a time. The other leases wait, and can still be renewed. */
const maxEnding = 1_000
/** A new leader visits so many leases in a turn. */
const perTurn = 1_000

interface Slot {
  readonly ids: LeaseId[]
  readonly timer: Subscription
}

/**
 * When the leases end, for as long as one server leads. Each lease stands in one slot. A renewal only notes a number:
 * the timer of the slot finds it, and puts the lease into a later one.
 */
export class LeaseTimes {
  private readonly endsAt = new Map<LeaseId, number>()
  private readonly ending = new Set<LeaseId>()
  private readonly slots = new Map<number, Slot>()
  private readonly beganAt: number
  private readonly visiting: Subscription

  constructor(private readonly options: LeaseTimesOptions) {
    const { scheduler, store } = options
    this.beganAt = scheduler.now()
    const leases = store().leases.leases.inOrderOfUse().entries[Symbol.iterator]()
    const { enter } = this
    this.visiting = scheduler.schedule(function (this: SchedulerAction<unknown>) {
      for (let visited = 0; visited < perTurn; visited++) {
        const next = leases.next()
        if (next.done === true) return
        enter(next.value[0])
      }
      this.schedule()
    })
  }

  /** Null if there is no such lease, or if its end was asked for. */
  leftMs(id: LeaseId): number | null {
    const lease = this.leaseOf(id)
    return lease === undefined || this.ending.has(id) ? null : Math.max(0, this.endOf(id, lease) - this.now)
  }

  /** The lease was granted. */
  begin(id: LeaseId): void {
    this.endsAt.set(id, this.now + (this.leaseOf(id)?.ttlMs ?? 0))
    this.enter(id)
  }

  /** Gives it all of its time again, and never less than it has. */
  renew(id: LeaseId, lease: Lease): void {
    if (lease.ttlMs !== copyTtlMs) this.endsAt.set(id, Math.max(this.endOf(id, lease), this.now + lease.ttlMs))
  }

  stop(): void {
    this.visiting.unsubscribe()
    for (const { timer } of this.slots.values()) timer.unsubscribe()
  }

  private get now(): number {
    return this.options.scheduler.now()
  }

  private leaseOf(id: LeaseId): Lease | undefined {
    return this.options.store().leases.leases.get(id)?.value
  }

  /** A new leader knows of no renewals, and in the time before no client could renew. */
  private endOf(id: LeaseId, { ttlMs, leftMs }: Lease): number {
    return this.endsAt.get(id) ?? this.beganAt + (leftMs ?? ttlMs) + this.options.graceMs
  }

  private readonly enter = (id: LeaseId): void => {
    const lease = this.leaseOf(id)
    if (lease === undefined) {
      this.endsAt.delete(id)
      this.ending.delete(id)
    } else if (lease.ttlMs === copyTtlMs) this.endsAt.delete(id)
    else this.lookAt(id, this.ending.has(id) ? this.now + retryMs : this.endOf(id, lease))
  }

  private lookAt(id: LeaseId, dueAt: number): void {
    const at = Math.ceil(Math.min(dueAt, this.now + maxLookMs) / slotMs) * slotMs
    const slot = this.slots.get(at)
    if (slot === undefined) this.slots.set(at, { ids: [id], timer: this.options.scheduler.schedule(() => this.look(at), at - this.now) })
    else slot.ids.push(id)
  }

  private look(at: number): void {
    const { ids, timer } = this.slots.get(at)!
    this.slots.delete(at)
    timer.unsubscribe()
    const stoodStill = this.now - at > this.options.graceMs
    for (const id of ids) {
      if (this.leftMs(id) === 0) {
        if (stoodStill) this.endsAt.set(id, this.now + this.options.graceMs)
        else if (this.ending.size >= maxEnding) this.endsAt.set(id, this.now + slotMs)
        else this.ending.add(id)
      }
      if (this.ending.has(id) && this.leaseOf(id) !== undefined) this.options.end(id)
      this.enter(id)
    }
  }
}
