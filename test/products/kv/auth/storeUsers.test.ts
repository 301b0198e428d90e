import { afterAll, describe, expect, it } from '@jest/globals'
import { BehaviorSubject, filter, firstValueFrom, NEVER, type Observable, of, Subscription, VirtualTimeScheduler } from 'rxjs'
import { noAuth } from '../../../../src/products/kv/auth/state.js'
import { key } from '../../../../src/products/service/key.js'
import { createClient } from '../../../../streams/products/kv/client/createClient.js'
import { memoryTransport } from '../../../../streams/products/kv/memoryTransport.js'
import { createKvServer, type KvServer } from '../../../../streams/products/kv/server/kvServer.js'
import { storeUsers } from '../../../../streams/products/kv/auth/storeUsers.js'
import { memoryNetwork } from '../../../../streams/network/memory/memoryNetwork.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import { ids, record, virtualCluster } from '../server/cluster.js'
import { ask, errorOf, listen } from '../rest/httpCluster.js'

/* A server that was started again has an old store. Users may have been enabled since. */

const subscription = new Subscription()
afterAll(() => subscription.unsubscribe())

it('a server knows the users when it has applied what a leader has committed', () => {
  const cluster = virtualCluster()
  cluster.run(2_000)
  ids.forEach(cluster.crash)
  const users = storeUsers({ server: cluster.start('n1'), scheduler: cluster.scheduler, leaderWaitMs: 500 })
  const known = record(users.known$)
  const inTime = record(users.isKnown$)
  cluster.run(2_000)
  expect([known.values, inTime.values]).toEqual([[], [false]])
  cluster.start('n2')
  cluster.run(3_000)
  expect(known).toMatchObject({ values: [true], completed: true })
  expect(record(users.isKnown$).values).toEqual([true])
})

it('a server checks a token when it has the users of the one that gave it', () => {
  const store$ = new BehaviorSubject({ auth: { ...noAuth, revision: 3 } })
  const server = { store: () => store$.value, store$, raft: { read$: () => NEVER } }
  const users = storeUsers({ server, scheduler: new VirtualTimeScheduler(), leaderWaitMs: 500 })
  const ready = record(users.canCheck$('YQ.1.e7.9.signature'))
  store$.next({ ...store$.value })
  expect(ready.completed).toBe(false)
  store$.next({ auth: { ...noAuth, revision: 3, isEnabled: true } })
  expect(ready.completed).toBe(true)
})

describe('a token that a server does not know', () => {
  const token = 'YQ.1.e7.9.signature'
  const checking = (read$: Observable<{ readonly _tag: string }>) => {
    const store$ = new BehaviorSubject({ auth: noAuth })
    const scheduler = new VirtualTimeScheduler()
    const users = storeUsers({ server: { store: () => store$.value, store$, raft: { read$: () => read$ } }, scheduler, leaderWaitMs: 500 })
    const { values } = record(users.canCheck$(token))
    scheduler.flush()
    return values
  }

  it('cannot be checked while the server is behind', () => expect(checking(NEVER)).toEqual([false]))
  it('can be checked when the server has applied the log', () => expect(checking(of({ _tag: 'Read' }))).toEqual([true]))
})

it('before that, HTTP gives no key, no change and no backup, and changes no members', async () => {
  const disks = new Map(ids.map((id) => [id, memoryStorage(ids)]))
  const start = (of: ReadonlyArray<(typeof ids)[number]>): ReadonlyArray<KvServer> => {
    const network = memoryNetwork()
    return of.map((id) => {
      const server = createKvServer({ id, network: network.join(id), storage: disks.get(id)!, snapshots: { everyEntries: 1 } })
      subscription.add(() => server.kill())
      server.start()
      return server
    })
  }
  const first = start(ids)
  const client = createClient({ transport: memoryTransport(first), endpoints: ids, timeoutMs: 60_000 })
  await client.put('secret', 'x')
  client.close()
  const holds = (server: KvServer) => firstValueFrom(server.store$.pipe(filter(({ keys }) => keys.get(key('secret')) !== undefined)))
  const { appliedIndex } = await holds(first[0]!)
  await firstValueFrom(first[0]!.raft.metrics$.pipe(filter(({ snapshotIndex }) => snapshotIndex >= appliedIndex)))
  for (const server of first) server.kill()

  const [alone] = start(['n1'])
  await holds(alone!)
  const { url } = await listen({ server: alone!, port: 0, leaderWaitMs: 20 }, subscription)
  const paths = ['/v1/kv/secret?consistency=stale', '/v1/kv?consistency=stale', '/v1/watch?from=2', '/v1/backup']
  for (const request of [
    ...paths.map((path) => ({ path })),
    { method: 'POST', path: '/v1/transfer' },
    { method: 'POST', path: '/v1/members' },
  ]) {
    const answer = await ask(url, request)
    expect([request.path, answer.status, errorOf(answer).tag]).toEqual([request.path, 503, 'NoLeader'])
  }
  expect((await ask(url, { path: '/v1/status' })).status).toBe(200)
  const headers = { authorization: 'Bearer YQ.1.5004.9.signature' }
  expect((await ask(url, { path: '/v1/status', headers })).status).toBe(200)
})
