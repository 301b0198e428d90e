import { expect, it } from '@jest/globals'
import { either } from 'fp-ts'
import { asapScheduler, BehaviorSubject, NEVER, of, Subject } from 'rxjs'
import { historyId, revision } from '../../../../src/products/kv/ids.js'
import { key } from '../../../../src/products/service/key.js'
import { emptyStore } from '../../../../src/products/kv/store.js'
import { KvAccess } from '../../../../streams/products/kv/auth/access.js'
import { type Codec, protobuf } from '../../../../streams/products/kv/etcd/grpc.js'
import type { EtcdContext } from '../../../../streams/products/kv/etcd/context.js'
import { type WatchRequest, watchRequest, watchResponse } from '../../../../streams/products/kv/etcd/messages/watch.js'
import { watchService } from '../../../../streams/products/kv/etcd/services/watch.js'
import type { Changes } from '../../../../streams/products/kv/server/watch.js'
import { storeUsers } from '../../../../streams/products/kv/auth/storeUsers.js'
import { noWatch } from '../../../harnesses/etcdCompare/watches.js'

/**
 * A call of `Watch`, with these watches one after the other. `received` has the id and the revision of each response,
 * `parts` the number of its events.
 */
const watching = (begun: ReturnType<EtcdContext['gateway']['watch']>[], decode: Codec['decode'] = protobuf.decode) => {
  const store = { ...emptyStore(), revision: revision(5), historyId: historyId('0123456789abcdef') }
  const server = { id: 'n1', store: () => store, store$: new BehaviorSubject(store), raft: { read$: () => of({ _tag: 'Read' }) } }
  const context = {
    server,
    gateway: { watch: () => begun.shift() },
    term: () => 1,
    ids: () => ({ clusterId: 0n, memberId: 0n }),
    scheduler: asapScheduler,
    access: new KvAccess(),
    users: storeUsers({ server, scheduler: asapScheduler, leaderWaitMs: 0 }),
  } as unknown as EtcdContext
  const request$ = new Subject<Uint8Array>()
  const received: string[] = []
  const parts: string[] = []
  watchService(context)['Watch']!(request$, {
    headers: {},
    codec: { ...protobuf, decode },
    paused$: NEVER,
    reserve: () => of(undefined),
  }).subscribe((response) => {
    const { watchId, header, events, fragment } = watchResponse.decode(response)
    received.push(`${watchId} at ${header?.revision}`)
    parts.push(`${events.length}${fragment ? ', more follows' : ''}`)
  })
  return { received, parts, send: (request: WatchRequest): void => request$.next(watchRequest.encode(request)) }
}

it('progress is reported only when every watch has sent everything', () => {
  const [first$, second$] = [4, 5].map((at) => new BehaviorSubject<Changes>({ revision: revision(at), changes: [] }))
  const { received, send } = watching([either.right(() => first$!), either.right(() => second$!)])
  send({ _tag: 'Progress', value: {} })
  send({ _tag: 'Create', value: noWatch })
  send({ _tag: 'Create', value: noWatch })
  send({ _tag: 'Progress', value: {} })
  expect(received).toEqual(['0 at 4', '1 at 5'])
  first$!.next({ revision: revision(5), changes: [] })
  send({ _tag: 'Progress', value: {} })
  expect(received).toEqual(['0 at 4', '1 at 5', '-1 at 5'])
})

it('a request that this version does not know is passed over', () => {
  const { received, send } = watching([either.right(() => of({ revision: revision(5), changes: [] }))])
  send(null)
  send({ _tag: 'Create', value: noWatch })
  expect(received).toEqual(['0 at 5'])
})

it('a million filters are read once, and not for each event', () => {
  const changes$ = new BehaviorSubject<Changes>({ revision: revision(5), changes: [] })
  let reads = 0
  const filters = { includes: () => ++reads < 0 }
  const decode = () => ({ _tag: 'Create', value: { ...noWatch, filters } }) as never
  const { received, send } = watching([either.right(() => changes$)], decode)
  send({ _tag: 'Create', value: noWatch })
  const before = reads
  const at = { key: key('a'), revision: revision(5) }
  const prevKv = { key: at.key, value: new Uint8Array(0), createRevision: at.revision, modRevision: at.revision, version: 1 }
  const change = { _tag: 'Delete', ...at, kv: null, prevKv } as const
  changes$.next({ revision: revision(5), changes: [change, change] })
  expect([received, reads]).toEqual([['0 at 5', '0 at 5'], before])
})

it.each([
  [true, ['0', '2, more follows', '1, more follows', '1']],
  [false, ['0', '4']],
])('many bytes come in parts of 1 MiB if the client can put them together (%j)', (fragment, expected) => {
  const changes$ = new BehaviorSubject<Changes>({ revision: revision(4), changes: [] })
  const { parts, send } = watching([either.right(() => changes$)])
  send({ _tag: 'Create', value: { ...noWatch, fragment } })
  const sizes = [
    [1, 600],
    [1, 400],
    [300, 0], // Keys count, too.
    [1, 2_000],
  ] as const
  const changes = sizes.map(([ofKey, ofValue]) => {
    const at = { key: key('k'.repeat(ofKey << 10)), modRevision: revision(5) }
    const kv = { ...at, value: new Uint8Array(ofValue << 10), createRevision: at.modRevision, version: 1 }
    return { _tag: 'Put', key: at.key, revision: at.modRevision, kv, prevKv: null } as const
  })
  changes$.next({ revision: revision(5), changes })
  expect(parts).toEqual(expected)
})
