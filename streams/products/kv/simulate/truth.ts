import { apply } from '../../../../src/products/kv/apply.js'
import { type Key, key, withPrefix } from '../../../../src/products/service/key.js'
import type { KeyChange, KeyValue } from '../../../../src/products/kv/keyValue.js'
import type { KvResult } from '../../../../src/products/kv/result.js'
import { emptyStore } from '../../../../src/products/kv/store.js'
import { scan } from '../../../../src/products/kv/tree.js'
import { Window } from '../../../testing/checkers/window.js'
import type { WorkloadModel } from '../../../testing/simulate/workload.js'
import { tokenIn } from './operation.js'

const none: ReadonlyArray<KeyChange> = []

/**
 * What the log says about the store: one store that applies all that is committed, and never crashes. It remembers
 * every revision.
 */
export class Truth implements WorkloadModel<Uint8Array, KvResult> {
  private store = emptyStore()
  private readonly revisions = new Window<ReadonlyArray<KeyChange>>()
  private readonly versions = new Map<Key, KeyValue[]>()
  private readonly written = new Map<string, number>()
  /** A write that took effect twice, in words; null: there is none. */
  twice: string | null = null

  /** `leaseEnds` gets each command that ended a lease. */
  constructor(private readonly leaseEnds: (command: Uint8Array) => void = () => undefined) {}

  apply(index: number, command: Uint8Array): KvResult {
    const { store, result, events } = apply(this.store, index, command)
    this.store = store
    if (result._tag === 'LeaseRevoked') this.leaseEnds(command)
    if (events.length > 0) this.revisions.set(store.revision, events)
    for (const event of events) this.remember(event)
    return result
  }

  private remember({ key, revision, kv }: KeyChange): void {
    const versions = this.versions.get(key) ?? []
    this.versions.set(key, versions)
    versions.push(kv ?? { ...versions[versions.length - 1]!, modRevision: revision, version: 0 })
    if (kv === null) return
    const token = tokenIn(kv.value)
    const before = this.written.get(token)
    if (before !== undefined) this.twice ??= `revision ${revision} writes ${token} to ${key}, as revision ${before} did`
    this.written.set(token, revision)
  }

  get revision(): number {
    return this.store.revision
  }

  get compactRevision(): number {
    return this.store.compactRevision
  }

  /** The number of leases that there are. */
  get leases(): number {
    return this.store.leases.leases.size
  }

  /** The keys with a prefix, as they are now. */
  present(prefix: string): ReadonlyArray<KeyValue> {
    const found: KeyValue[] = []
    scan(this.store.keys, withPrefix(key(prefix)), (kv) => found.push(kv) > 0)
    return found
  }

  /** All versions of a key. */
  versionsOf(of: Key): ReadonlyArray<KeyValue> {
    return this.versions.get(of) ?? []
  }

  changesAt(revision: number): ReadonlyArray<KeyChange> {
    return this.revisions.at(revision) ?? none
  }

  /** The version that a key had at a revision. */
  versionAt(key: Key, revision: number): KeyValue | null {
    const version = this.versions.get(key)?.findLast(({ modRevision }) => modRevision <= revision)
    return version === undefined || version.version === 0 ? null : version
  }
}
