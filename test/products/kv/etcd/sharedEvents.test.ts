import { expect, it, jest } from '@jest/globals'
import { either } from 'fp-ts'
import { BehaviorSubject, identity, NEVER, Subject, VirtualTimeScheduler, of } from 'rxjs'
import { revision } from '../../../../src/products/kv/ids.js'
import { key } from '../../../../src/products/service/key.js'
import { emptyStore } from '../../../../src/products/kv/store.js'
import { KvAccess } from '../../../../streams/products/kv/auth/access.js'
import type { EtcdContext } from '../../../../streams/products/kv/etcd/context.js'
import { protobuf } from '../../../../streams/products/kv/etcd/grpc.js'
import { event } from '../../../../streams/products/kv/etcd/messages/kv.js'
import { watchRequest, watchResponse } from '../../../../streams/products/kv/etcd/messages/watch.js'
import { watchService } from '../../../../streams/products/kv/etcd/services/watch.js'
import type { Changes } from '../../../../streams/products/kv/server/watch.js'
import { noWatch } from '../../../harnesses/etcdCompare/watches.js'

/** So many watches of a key. `emit` sends them a change in one turn, and answers how many events were encoded. */
const watching = (count: number) => {
  const scheduler = new VirtualTimeScheduler()
  const changes$ = new BehaviorSubject<Changes>({ revision: revision(1), changes: [] })
  const store = { ...emptyStore(), revision: revision(2), historyId: 'h' }
  const context = {
    scheduler,
    server: { id: 'n1', store: () => store },
    access: new KvAccess(),
    users: { isReady: () => true, userOf: () => undefined, whileAllowed: () => identity },
    gateway: { watch: () => either.right(() => changes$) },
    term: () => 1,
    ids: () => ({ clusterId: 0n, memberId: 0n }),
  } as unknown as EtcdContext
  const request$ = new Subject<Uint8Array>()
  const received: number[] = []
  watchService(context)['Watch']!(request$, { headers: {}, paused$: NEVER, reserve: () => of(undefined), codec: protobuf }).subscribe(
    (response) => {
      const { watchId, events } = watchResponse.decode(response)
      if (events.length > 0) received.push(watchId)
    },
  )
  for (let i = 0; i < count; i++) request$.next(watchRequest.encode({ _tag: 'Create', value: { ...noWatch, prevKv: i % 2 === 1 } }))
  const emit = (changes: Changes): number => {
    const encode = jest.spyOn(event, 'encode').mockClear()
    changes$.next(changes)
    scheduler.flush()
    return encode.mock.calls.length
  }
  return { received, emit }
}

const kv = { key: key('a'), value: Uint8Array.of(1), createRevision: revision(2), modRevision: revision(2), version: 1 }
const written: Changes = { revision: revision(2), changes: [{ _tag: 'Put', revision: revision(2), key: kv.key, kv, prevKv: null }] }

it('ten thousand watches of a key cost one encoding of its event, and one more with the version before', () => {
  const { received, emit } = watching(10_000)
  expect([emit(written), received.length]).toEqual([2, 10_000])
})

it('no event stays in memory after its turn', () => {
  const { emit } = watching(1)
  expect([emit(written), emit(written)]).toEqual([1, 1])
})
