import { expect, it } from '@jest/globals'
import { asapScheduler, BehaviorSubject, NEVER, of, Subject } from 'rxjs'
import { commandVersion } from '../../../../src/products/kv/versions.js'
import { historyId } from '../../../../src/products/kv/ids.js'
import { emptyStore } from '../../../../src/products/kv/store.js'
import { KvAccess } from '../../../../streams/products/kv/auth/access.js'
import type { EtcdContext } from '../../../../streams/products/kv/etcd/context.js'
import { protobuf } from '../../../../streams/products/kv/etcd/grpc.js'
import { leaseRequest } from '../../../../streams/products/kv/etcd/messages/lease.js'
import { leaseService } from '../../../../streams/products/kv/etcd/services/lease.js'
import { storeUsers } from '../../../../streams/products/kv/auth/storeUsers.js'

/** The service, where `answers` has a renewal in flight each. */
const leases = (maxLeases: number) => {
  const store = { ...emptyStore({ maxLeases }), historyId: historyId('0123456789abcdef') }
  const raft = { stateMachineVersion$: of(commandVersion), read$: () => of({ _tag: 'Read' }) }
  const server = { id: 'n1', raft, store: () => store, store$: new BehaviorSubject(store) }
  const answers: Subject<unknown>[] = []
  const execute = () => {
    const answer$ = new Subject()
    answers.push(answer$)
    return answer$
  }
  const users = storeUsers({ server, scheduler: asapScheduler, leaderWaitMs: 0 })
  const context = {
    server,
    gateway: { execute },
    users,
    access: new KvAccess(),
    scheduler: asapScheduler,
    timeoutMs: 1_000,
    term: () => 1,
    ids: () => ({ clusterId: 0n, memberId: 0n }),
  }
  const { LeaseKeepAlive } = leaseService(context as unknown as EtcdContext, () => 0)
  const received: string[] = []
  const keepAlive = (count: number) => {
    const request$ = new Subject<Uint8Array>()
    const calling = LeaseKeepAlive!(request$, { headers: {}, codec: protobuf, paused$: NEVER, reserve: () => of(undefined) }).subscribe({
      next: () => received.push('renewed'),
      error: (error: unknown) => received.push((error as Error).message),
    })
    for (let id = 1n; id <= count; id++) request$.next(leaseRequest.encode({ id }))
    return calling
  }
  const answer = (): void => {
    const answer$ = answers.shift()!
    answer$.next({ _tag: 'Replied', result: { _tag: 'LeaseRenewed', revision: 1, ttlMs: 5_000 } })
    answer$.complete()
  }
  return { keepAlive, answers, answer, received }
}

it('a client that renews thousands of leases at once has 256 renewals in flight', () => {
  const { keepAlive, answers, answer, received } = leases(10_000)
  keepAlive(9_000)
  expect(answers.length).toBe(256)
  for (let i = 0; i < 9_000; i++) answer()
  expect([received.length, new Set(received), answers.length]).toEqual([9_000, new Set(['renewed']), 0])
})

it('all clients together have no more renewals than there can be leases, and free their slots when they leave', () => {
  const { keepAlive, received } = leases(1_000)
  const first = keepAlive(1_000)
  keepAlive(1)
  expect(received).toEqual(['etcdserver: too many requests'])
  first.unsubscribe()
  keepAlive(1_000)
  expect(received.length).toBe(1)
})
