import { expect, it } from '@jest/globals'
import * as t from 'io-ts'
import { catchError, lastValueFrom, NEVER, of, startWith, Subscription } from 'rxjs'
import { WebSocket } from 'ws'
import { idOf } from '../../../../streams/products/kv/etcd/context.js'
import { alarmRequest, alarmResponse } from '../../../../streams/products/kv/etcd/messages/maintenance.js'
import { memoryNetwork, memoryStorage } from '../../../../streams/index.js'
import { connectStore, createStore, reducer, slice } from '../../../../streams/store.js'
import { serveStore, type StoreListening } from '../../../../streams/products/store/serve/serveStore.js'
import { answer, etcdCluster } from '../../kv/etcd/etcdCluster.js'
import { ids } from '../../kv/server/cluster.js'
import { until } from '../../store/serve/cluster.js'
import { spoiling } from './spoiling.js'
import { tampering } from '../../store/tampering.js'

it('clients of etcd see the alarm CORRUPT, and an outvoted server sends them to the others', async () => {
  const next = [...ids]
  const cluster = await etcdCluster({}, { hashCheckMs: 100, state: (options) => spoiling(next.shift()!)(options) })
  const alarms = [...cluster.servers.values()].map(({ hashAlarm$ }) => until(hashAlarm$, (alarm) => alarm?.outvoted[0] === 'n2'))
  const failureOf = (path: string, request$ = of(new Uint8Array(0))) =>
    lastValueFrom(
      cluster.clients
        .get('n2')!
        .call(`/etcdserverpb.${path}`, request$)
        .pipe(catchError((error: unknown) => of(error))),
    )
  // A request to create a watch of the key `a`.
  const watched = failureOf('Watch/Watch', NEVER.pipe(startWith(Uint8Array.of(10, 3, 10, 1, 97))))
  await cluster.ask('n1', { method: 'PUT', path: '/v1/kv/a', body: 'spoil n2' })
  await Promise.all(alarms)

  const alarm = (action: number) =>
    answer(cluster.clients.get('n1')!, '/etcdserverpb.Maintenance/Alarm', [alarmRequest, alarmResponse], { action, memberId: 0n, alarm: 2 })
  expect(await alarm(0)).toMatchObject({ alarms: [{ memberId: idOf('n2'), alarm: 2 }] })
  expect(await alarm(2)).toContain('ends by itself')
  for (const failure of [watched, failureOf('KV/Range'), failureOf('Maintenance/Snapshot')])
    expect(await failure).toMatchObject({ message: expect.stringContaining('ask another server. The keys at n2 differ') })
  const ready = await fetch(`http://${cluster.hostOf('n2')}/readyz`)
  expect([ready.status, await ready.text()]).toEqual([503, expect.stringContaining('[-]data_corruption failed')])
  cluster.close()
})

it('a page leaves a server of the store that stops', async () => {
  const subscription = new Subscription()
  const network = memoryNetwork()
  const slicesOf = () => ({
    name: slice({ name: 'name', initial: '', reducers: { set: reducer(t.void, () => 'right') } }),
  })
  const stores = ids.map((id) => {
    const slices = slicesOf()
    const store = createStore({
      id,
      network: id === 'n1' ? tampering(network.join(id), (entry) => entry.replace('right', 'wrong')) : network.join(id),
      storage: memoryStorage(ids),
      electionPriority: id === 'n1' ? 0 : 100,
      slices,
      hashCheckMs: 100,
    })
    store.hashAlarm$.subscribe()
    store.start()
    subscription.add(() => store.kill())
    return store
  })
  const listening = stores.map(
    (store) =>
      new Promise<StoreListening>((resolve) =>
        subscription.add(serveStore(store, { port: 0, authenticate: () => true }).subscribe(resolve)),
      ),
  )
  const [first, second] = (await Promise.all(listening)).map(({ port }) => `ws://127.0.0.1:${port}`)
  const slices = slicesOf()
  // Whichever server a page begins with, it ends at the right one.
  const pages = [
    [first!, second!],
    [second!, first!],
  ].map((url) => connectStore({ url, slices, webSocket: WebSocket, reconnectMs: { min: 10, max: 20 } }))
  await Promise.all(pages.map(({ connection$ }) => until(connection$, ({ _tag }) => _tag === 'Following')))
  if ((await until(stores[1]!.raft.leader$, (leader) => leader !== null)) === 'n1') await stores[0]!.raft.transferLeadership('n2')
  await stores[1]!.dispatch(slices.name.set()).result()
  await until(stores[0]!.hashAlarm$, (alarm) => alarm?.outvoted[0] === 'n1')
  await Promise.all(pages.map(({ connection$ }) => until(connection$, (now) => now._tag === 'Following' && now.url === second)))
  for (const { state$ } of pages) expect(await until(state$, ({ name }) => name === 'right')).toEqual({ name: 'right' })
  for (const page of pages) page.close()
  subscription.unsubscribe()
})
