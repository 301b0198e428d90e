import type { DeleteRangeRequest, PutRequest, RangeRequest } from '../../../streams/products/kv/etcd/messages/kv.js'
import type { Compare, RequestOp, TxnRequest } from '../../../streams/products/kv/etcd/messages/txn.js'
import type { WatchRequest } from '../../../streams/products/kv/etcd/messages/watch.js'
import { call, type Operation } from './operation.js'
import { noWatch } from './watches.js'

export const bytes = (binary: string): Uint8Array => Uint8Array.from(binary, (unit) => unit.charCodeAt(0))
/** Few keys, so that operations meet. At most twelve: beyond that etcd sorts equal ones in no fixed order. */
const keys = ['\0', 'a', 'a\0', 'aa', 'ab', 'b', 'ba', 'c', 'c\xff', 'd', '\xff', '\xff\xff'].map(bytes)
const none = new Uint8Array(0)
const toTheEnd = Uint8Array.of(0)
const values = ['', 'x', 'y', 'yy', '\0', 'x'.repeat(40)].map(bytes)
export const noPut: PutRequest = { key: none, value: none, lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false }
const leases = [1n, 2n, 3n, 7_587_000_000_000_000_001n]
/** A negative one sorts differently here, so no key has it. */
const allLeases = [0n, ...leases, -5n]
/** A lease with a short time to live. It is revoked at once. */
const shortLease = 77n
const maxTxnOps = 128

/** Draws operations that fit the revision that the store has. The same numbers give the same operations. */
export class Draw {
  /** It begins with a compaction, because only a new etcd takes one to revision 0 or 1. */
  private readonly next: Operation[] = [call('Put', { ...noPut, key: keys[1]! }), call('Compact', { revision: 2, physical: false })]
  /** A watch waits for this revision. */
  private awaited = 0
  private revision = 1
  /** True while the transaction that is drawn may delete all keys from one on. */
  private mayDeleteToTheEnd = true

  /** `isOld`: without what etcd did differently before version 3.5. */
  constructor(
    private readonly random: () => number,
    private readonly isOld = false,
  ) {}

  operation(revision: number): Operation {
    this.revision = revision
    const planned = this.next.shift()
    if (planned !== undefined) return planned
    if (this.awaited > revision) return call('Put', { ...noPut, key: this.one(keys) })
    return this.weighted<Operation>([
      [25, () => call('Put', this.put())],
      [25, () => call('Range', this.range())],
      [8, () => call('DeleteRange', this.deleteRange())],
      [25, () => this.wholeTxn()],
      [1, () => call('Compact', { revision: this.near(), physical: this.chance(0.2) })],
      [8, () => this.lease()],
      [2, () => this.watch()],
      [0.5, () => ({ _tag: 'CatchUp' })],
      [0.3, () => ({ _tag: 'EndWatches' })],
    ])
  }

  private chance(of: number): boolean {
    return this.random() < of
  }

  private below(n: number): number {
    return Math.floor(this.random() * n)
  }

  private one<A>(of: ReadonlyArray<A>): A {
    return of[this.below(of.length)]!
  }

  private weighted<A>(choices: ReadonlyArray<readonly [number, () => A]>): A {
    let left = this.random() * choices.reduce((sum, [weight]) => sum + weight, 0)
    for (const [weight, make] of choices) if ((left -= weight) < 0) return make()
    return choices[0]![1]()
  }

  private many<A>(most: number, make: () => A): ReadonlyArray<A> {
    return Array.from({ length: this.below(most + 1) }, make)
  }

  private key(): Uint8Array {
    return this.chance(0.01) ? none : this.one(keys)
  }

  private keysOf(): { readonly key: Uint8Array; readonly rangeEnd: Uint8Array } {
    const rangeEnd = this.weighted([
      [3, () => none],
      [2, () => toTheEnd],
      [5, () => this.one(keys)],
    ])
    return { key: this.key(), rangeEnd }
  }

  /** Mostly a revision of the last few, and sometimes one that makes no sense. */
  private near(): number {
    return this.weighted([
      [8, () => this.revision - this.below(20)],
      [1, () => this.revision + this.below(3)],
      [0.5, () => this.one([0, 1, -1, -3, Number.MAX_SAFE_INTEGER, 2 ** 62, -(2 ** 63)])],
    ])
  }

  private seldom(): number {
    return this.chance(0.1) ? this.near() : 0
  }

  private range(): RangeRequest {
    const isSorted = this.chance(0.4)
    // An old etcd takes orders that do not exist.
    return {
      ...this.keysOf(),
      limit: this.one([0, 0, 0, 1, 2, 5, this.one([-1, 2 ** 62])]),
      revision: this.chance(0.3) ? this.near() : 0,
      sortOrder: isSorted ? this.one([0, 1, 2, 1, 2, 1, 2, this.isOld ? 2 : this.one([2, 3])]) : 0,
      sortTarget: isSorted ? this.one([0, 1, 2, 3, 4, 0, 1, 2, 3, this.isOld ? 4 : this.one([4, 5])]) : 0,
      serializable: this.chance(0.3),
      // An old etcd also prints the leases then.
      keysOnly: this.chance(0.2) && !this.isOld,
      countOnly: this.chance(0.1),
      minModRevision: this.seldom(),
      maxModRevision: this.seldom(),
      minCreateRevision: this.seldom(),
      maxCreateRevision: this.seldom(),
    }
  }

  /** In a transaction a negative revision is on the page of differences. */
  private innerRange(): RangeRequest {
    const range = this.range()
    // An old etcd looks for the keys of all puts before it looks for revisions.
    return { ...range, revision: this.isOld ? 0 : Math.max(range.revision, 0) }
  }

  private put(): PutRequest {
    const [ignoreValue, ignoreLease] = [this.chance(0.1), this.chance(0.1)]
    return {
      key: this.key(),
      value: ignoreValue && this.chance(0.9) ? none : this.one(values),
      lease: (ignoreLease && this.chance(0.9)) || this.chance(0.7) ? 0n : this.one(leases),
      prevKv: this.chance(0.5),
      ignoreValue,
      ignoreLease,
    }
  }

  private deleteRange(): DeleteRangeRequest {
    return { ...this.keysOf(), prevKv: this.chance(0.5) }
  }

  private compare(): Compare {
    return {
      result: this.below(4),
      target: this.below(5),
      ...this.keysOf(),
      version: 0,
      createRevision: 0,
      modRevision: 0,
      value: none,
      lease: 0n,
      ...this.one<Partial<Compare>>([
        { target: 0, version: this.one([0, 1, 2, 3, -1]) },
        { target: 1, createRevision: this.near() },
        { target: 2, modRevision: this.near() },
        { target: 3, value: this.one(values) },
        { target: 4, lease: this.one([0n, ...leases]) },
        {},
      ]),
    }
  }

  /**
   * In one transaction, a delete to the end and then a put that keeps the value or the lease of a key crash etcd 3.7.
   * So a transaction has only one of them.
   */
  private wholeTxn(): Operation {
    this.mayDeleteToTheEnd = this.chance(0.3)
    const txn = call('Txn', this.txn(2))
    this.mayDeleteToTheEnd = true
    return txn
  }

  private innerPut(): PutRequest {
    const put = this.put()
    // An old etcd looks for the key first, and then for the lease.
    return this.mayDeleteToTheEnd || this.isOld ? { ...put, ignoreValue: false, ignoreLease: false } : put
  }

  private innerDelete(): DeleteRangeRequest {
    const request = this.deleteRange()
    return this.mayDeleteToTheEnd || request.rangeEnd[0] !== 0 ? request : { ...request, rangeEnd: none }
  }

  private txn(depth: number): TxnRequest {
    // The other bound, for all lists together, is on the page of differences.
    const most = this.chance(0.005) ? this.one([maxTxnOps - 40, maxTxnOps + 1]) : 4
    const one = (): RequestOp => this.requestOp(depth)
    const long = (): RequestOp => ({ _tag: 'Range', value: this.innerRange() })
    if (most > 4) return { compares: [], success: Array.from({ length: most }, long), failure: [] }
    return { compares: this.many(3, () => this.compare()), success: this.many(most, one), failure: this.many(most, one) }
  }

  private requestOp(depth: number): RequestOp {
    return this.weighted<RequestOp>([
      [4, () => ({ _tag: 'Put', value: this.innerPut() })],
      [3, () => ({ _tag: 'Range', value: this.innerRange() })],
      [1.5, () => ({ _tag: 'DeleteRange', value: this.innerDelete() })],
      [depth > 0 ? 2 : 0, () => ({ _tag: 'Txn', value: this.txn(depth - 1) })],
      [0.02, () => null],
    ])
  }

  private lease(): Operation {
    return this.weighted<Operation>([
      [5, () => call('LeaseGrant', { id: this.one(allLeases.slice(1)), ttl: this.one([200_000, 500_000]) })],
      [1, () => this.shortLease()],
      [1, () => call('LeaseGrant', { id: 0n, ttl: 300_000 })],
      [2, () => call('LeaseRevoke', { id: this.one(allLeases) })],
      [1, () => call('LeaseKeepAlive', { id: this.one(allLeases) })],
      [2, () => call('LeaseTimeToLive', { id: this.one(allLeases), keys: this.chance(0.7) })],
      [1, () => call('LeaseLeases', {})],
    ])
  }

  private shortLease(): Operation {
    this.next.push(call('LeaseRevoke', { id: shortLease }))
    return call('LeaseGrant', { id: shortLease, ttl: this.one([0, 1, 2, 3, -1, 9_000_000_000, 9_000_000_001, 2 ** 62]) })
  }

  private watch(): Operation {
    const watchId = this.weighted([
      [2, () => 0],
      [1, () => this.below(4)],
    ])
    if (this.chance(0.3)) return { _tag: 'Watch', request: { _tag: 'Cancel', value: { watchId } }, isAhead: false }
    const drawn = this.chance(0.6) ? Math.min(this.near(), this.revision + 3) : 0
    // An old etcd reports progress before a watch of the past has sent everything.
    const startRevision = this.isOld && drawn <= this.revision ? 0 : drawn
    const isAhead = startRevision > this.revision
    if (isAhead) this.awaited = startRevision
    const filters = this.one([[], [], [], [0], [1], [0, 1], [7]])
    const value = { ...noWatch, ...this.keysOf(), startRevision, filters, prevKv: this.chance(0.5), watchId, fragment: this.chance(0.2) }
    return { _tag: 'Watch', request: { _tag: 'Create', value } satisfies WatchRequest, isAhead }
  }
}
