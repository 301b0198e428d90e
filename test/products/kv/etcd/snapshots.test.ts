import { expect, it } from '@jest/globals'
import { BehaviorSubject, of, VirtualTimeScheduler } from 'rxjs'
import { historyId } from '../../../../src/products/kv/ids.js'
import { emptyStore } from '../../../../src/products/kv/store.js'
import { KvAccess } from '../../../../streams/products/kv/auth/access.js'
import type { EtcdContext } from '../../../../streams/products/kv/etcd/context.js'
import { protobuf } from '../../../../streams/products/kv/etcd/grpc.js'
import { wholeStore } from '../../../../streams/products/kv/etcd/services/wholeStore.js'
import { storeUsers } from '../../../../streams/products/kv/auth/storeUsers.js'

it('a client that takes nothing loses its snapshot, and the next one gets its own', () => {
  const scheduler = new VirtualTimeScheduler()
  const store = { ...emptyStore(), historyId: historyId('0123456789abcdef') }
  const raft = { read$: () => of({ _tag: 'Read' }) }
  const server = { id: 'n1', store: () => store, store$: new BehaviorSubject(store), raft }
  const gateway = { members: () => of({ _tag: 'Listed' }) }
  const users = storeUsers({ server, scheduler, leaderWaitMs: 0 })
  const methods = wholeStore({
    server,
    gateway,
    users,
    access: new KvAccess(),
    scheduler,
    term: () => 1,
    ids: () => ({ clusterId: 0n, memberId: 0n }),
  } as unknown as EtcdContext)
  const received: string[] = []
  const ask = (name: string, isPaused: boolean): void => {
    const call = { headers: {}, codec: protobuf, paused$: new BehaviorSubject(isPaused), reserve: () => of(undefined) }
    methods['Snapshot']!(of(new Uint8Array(0)), call).subscribe({
      error: (error: unknown) => received.push(`${name}: ${(error as Error).message}`),
      complete: () => received.push(`${name} has it`),
    })
  }
  ask('slow', true)
  ask('early', false)
  scheduler.flush()
  ask('late', false)
  scheduler.flush()
  expect(received).toEqual(['early: etcdserver: too many requests', 'slow: etcdserver: request timed out', 'late has it'])
})
