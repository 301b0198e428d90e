import { forkJoin, map, mergeMap, type Observable, of } from 'rxjs'
import type { KvCommand, TxnOp } from '../../../src/kv/command.js'
import type { LeaseId } from '../../../src/kv/ids.js'
import { rootGroup } from '../../../src/kv/part.js'
import type { Signal } from '../../base/abort.js'
import type { Outcome } from './outcome.js'

export interface ShardLeasesOptions {
  /** The group that has the keys of a command. */
  readonly groupOf: (command: KvCommand) => number
  readonly ask: (group: number, command: KvCommand, timeoutMs: number, signal?: Signal) => Observable<Outcome>
}

interface Lease {
  readonly ttlMs: number
  readonly groups: Set<number>
}

/**
 * The leases that a client holds in a sharded store. Each is granted at the root, and under the same id in each other
 * group when a key there first needs it. All are renewed and revoked together.
 */
export class ShardLeases {
  private readonly leases = new Map<LeaseId, Lease>()

  constructor(private readonly options: ShardLeasesOptions) {}

  /** The follow-up work for a command after its outcome; null if it never has any. */
  after(command: KvCommand, timeoutMs: number, signal?: Signal): ((outcome: Outcome) => Observable<Outcome>) | null {
    switch (command._tag) {
      case 'GrantLease':
        this.leases.set(command.id, { ttlMs: command.ttlMs, groups: new Set() })
        return null
      case 'RenewLease':
      case 'RevokeLease': {
        const groups = [...(this.leases.get(command.id)?.groups ?? [])]
        if (command._tag === 'RevokeLease') this.leases.delete(command.id)
        return groups.length === 0 ? null : (outcome) => this.inAll(groups, command, timeoutMs, outcome)
      }
      default:
        return this.leases.size > 0 && hasLease(command) ? (outcome) => this.granted(command, timeoutMs, outcome, signal) : null
    }
  }

  private inAll(groups: ReadonlyArray<number>, command: KvCommand, timeoutMs: number, first: Outcome): Observable<Outcome> {
    return forkJoin(groups.map((group) => this.options.ask(group, command, timeoutMs))).pipe(
      map((others) => [first, ...others].find(({ _tag }) => _tag !== 'Done') ?? first),
    )
  }

  /** Grants a lease that the root has in the group of the keys too, and tries again. */
  private granted(command: KvCommand, timeoutMs: number, outcome: Outcome, signal?: Signal): Observable<Outcome> {
    const { groupOf, ask } = this.options
    const id = outcome._tag === 'Refused' && outcome.refusal._tag === 'LeaseNotFound' ? outcome.refusal.id : null
    const lease = id === null ? undefined : this.leases.get(id)
    const group = groupOf(command)
    if (id === null || lease === undefined || group === rootGroup || lease.groups.has(group)) return of(outcome)
    lease.groups.add(group)
    return ask(group, { _tag: 'GrantLease', id, ttlMs: lease.ttlMs }, timeoutMs).pipe(
      mergeMap((grant) => (grant._tag === 'Done' ? ask(group, command, timeoutMs, signal) : of(grant))),
    )
  }
}

const hasLease = (command: KvCommand | TxnOp): boolean =>
  command._tag === 'Txn' ? [...command.success, ...command.failure].some(hasLease) : command._tag === 'Put' && command.lease !== undefined
