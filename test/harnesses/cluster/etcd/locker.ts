import { setTimeout as pause } from 'node:timers/promises'
import { headerResponse, rangeRequest, rangeResponse } from '../../../../streams/products/kv/etcd/messages/kv.js'
import { leaseGrantRequest, leaseGrantResponse, leaseRequest } from '../../../../streams/products/kv/etcd/messages/lease.js'
import { lockRequest, lockResponse } from '../../../../streams/products/kv/etcd/messages/concurrency.js'
import { txnRequest, txnResponse } from '../../../../streams/products/kv/etcd/messages/txn.js'
import { failure } from '../../../../streams/products/kv/etcd/status.js'
import type { EtcdPorts } from './ports.js'
import { ifCreatedAt, putOf } from './protocol.js'

/** Each holder of the lock writes its fencing token here. */
export const fencedKey = 'fenced'
const ttlSeconds = 30

/**
 * Takes one lock again and again, with a new lease each time. While it holds the lock, it writes the fencing token: the
 * revision that created its place in the line.
 */
export class Locker {
  held = 0
  readonly violations: string[] = []
  private isOver = false
  private readonly running: Promise<void>

  constructor(
    private readonly ports: EtcdPorts,
    private readonly place: () => string,
  ) {
    this.running = this.run()
  }

  end(): Promise<void> {
    this.isOver = true
    return this.running
  }

  private async run(): Promise<void> {
    while (!this.isOver) {
      const grantedAt = performance.now()
      const lease = { id: 0n, ttl: ttlSeconds }
      const granted = await this.ports.ask(this.place(), '/etcdserverpb.Lease/LeaseGrant', [leaseGrantRequest, leaseGrantResponse], lease)
      if (granted._tag === 'Done') {
        await this.hold(granted.response.id, grantedAt + ttlSeconds * 1_000)
        await this.revoke(granted.response.id)
      }
      await pause(20)
    }
  }

  /** The lease ends at `endsAt` or later. */
  private async hold(lease: bigint, endsAt: number): Promise<void> {
    const { ports, place } = this
    const locked = await ports.ask(place(), '/v3lockpb.Lock/Lock', [lockRequest, lockResponse], { name: Buffer.from('lock'), lease })
    if (locked._tag !== 'Done') return
    const { key } = locked.response
    const found = await ports.ask(place(), '/etcdserverpb.KV/Range', [rangeRequest, rangeResponse], { ...rangeRequest.absent, key })
    if (found._tag !== 'Done') return
    const token = found.response.kvs[0]?.createRevision
    if (token === undefined) {
      this.lost(endsAt)
      return
    }
    const write = { _tag: 'Put', value: putOf(fencedKey, String(token)) } as const
    const txn = ifCreatedAt(Buffer.from(key).toString(), token, write)
    const written = await ports.ask(place(), '/etcdserverpb.KV/Txn', [txnRequest, txnResponse], txn)
    if (written._tag !== 'Done') return
    if (written.response.succeeded) this.held++
    else this.lost(endsAt)
  }

  private lost(endsAt: number): void {
    const early = endsAt - performance.now()
    if (early > 0) this.violations.push(`a lock was lost ${Math.round(early)} ms before the end of its lease`)
  }

  /** Ends the lease, and the lock with it. */
  private async revoke(id: bigint): Promise<void> {
    for (;;) {
      const revoked = await this.ports.ask(this.place(), '/etcdserverpb.Lease/LeaseRevoke', [leaseRequest, headerResponse], { id })
      if (revoked._tag === 'Done' || (revoked._tag === 'NotDone' && revoked.why === failure('LeaseNotFound').message)) return
      await pause(20)
    }
  }
}
