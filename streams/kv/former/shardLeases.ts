import { forkJoin, map, mergeMap, type Observable, of } from 'rxjs'
import type { KvCommand } from '../../../src/kv/command.js'
import type { LeaseId } from '../../../src/kv/ids.js'
import { rootGroup } from '../../../src/kv/part.js'
import { leasesIn } from '../../../src/kv/shard.js'
import type { Signal } from '../../base/abort.js'
import type { Outcome } from '../client/outcome.js'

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
 * While a machine of release `131b461f` runs, no shard copies a lease (server/shardLeases.ts). Then the client that has
 * granted it grants it in each shard that needs it, and renews and revokes all together. Delete this with that release.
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
        return this.leases.size > 0 && leasesIn(command).length > 0 ? (outcome) => this.granted(command, timeoutMs, outcome, signal) : null
    }
  }

  private inAll(groups: ReadonlyArray<number>, command: KvCommand, timeoutMs: number, first: Outcome): Observable<Outcome> {
    return forkJoin(groups.map((group) => this.options.ask(group, command, timeoutMs))).pipe(
      // Group 0 of this release has revoked them already.
      map((others) => (command._tag === 'RevokeLease' ? others.filter(({ _tag }) => _tag !== 'Refused') : others)),
      map((others) => [first, ...others].find(({ _tag }) => _tag !== 'Done') ?? first),
    )
  }

  /** Grants a lease that the root has in the group of the keys too, and tries again. */
  private granted(command: KvCommand, timeoutMs: number, outcome: Outcome, signal?: Signal): Observable<Outcome> {
    const { groupOf, ask } = this.options
    const id = outcome._tag === 'Refused' && outcome.refusal._tag === 'LeaseNotFound' ? outcome.refusal.id : null
    const lease = id === null ? undefined : this.leases.get(id)
    const group = groupOf(command)
    if (id === null || lease === undefined || group === rootGroup) return of(outcome)
    const grant = (): Observable<Outcome> => {
      lease.groups.add(group)
      return ask(group, { _tag: 'GrantLease', id, ttlMs: lease.ttlMs }, timeoutMs)
    }
    const exists = (one: Outcome): boolean => one._tag === 'Done' || (one._tag === 'Refused' && one.refusal._tag === 'LeaseExists')
    return ask(rootGroup, { _tag: 'ShowLease', id, keys: false }, timeoutMs, signal).pipe(
      mergeMap((shown) => (shown._tag === 'Done' ? grant() : of(shown))),
      mergeMap((granted) => (exists(granted) ? ask(group, command, timeoutMs, signal) : of(granted))),
    )
  }
}
