import { afterEach, expect, it } from '@jest/globals'
import { counter } from '../cluster.js'
import { servedCluster, until } from './cluster.js'
import { recordedSockets } from './sockets.js'
import { ignoreStalls } from '../../../stalls.js'

ignoreStalls()

const lifetime = new Set<{ unsubscribe(): void }>()
afterEach(() => {
  for (const one of lifetime) one.unsubscribe()
  lifetime.clear()
})

const clusterOf = (...args: Parameters<typeof servedCluster>) => {
  const cluster = servedCluster(...args)
  lifetime.add(cluster.lifetime)
  return cluster
}

it('a command that a page sent again, over another server, is reduced once', async () => {
  const cluster = clusterOf(['n1', 'n2', 'n3'])
  await cluster.startAll()
  const page = cluster.connect()
  await page.dispatch(counter.added(1)).result()
  for (let n = 0; n < 10; n++) {
    const adding = page.dispatch(counter.added(10))
    const following = await until(page.connection$, ({ _tag }) => _tag === 'Following')
    const server = cluster.servers().find(({ url }) => 'url' in following && url === following.url)!
    const { id } = server.store
    if (n % 5 === 4) {
      server.kill()
      await adding.result()
      await cluster.start(id, Number(new URL(server.url).port))
    } else await adding.result()
  }
  for (const { state$ } of [page, ...cluster.servers().map(({ store }) => store)]) {
    await expect(until(state$, (state) => state.counter >= 101)).resolves.toMatchObject({ counter: 101 })
  }
})

it('a session that is lost while the outcome is unknown ends the command as `Indeterminate`', async () => {
  const old = clusterOf(['n1', 'n2'])
  const [n1, n2] = await old.startAll()
  const { webSocket, heard, said$ } = recordedSockets()
  const page = old.connect({ url: n1!.url, webSocket })
  await page.dispatch(counter.added(1)).result()
  n2!.kill()
  const isSent = until(said$, (text) => text.includes('"payload":10'))
  const adding = page.dispatch(counter.added(10))
  await isSent // And there is no majority.
  heard.length = 0
  n1!.kill()

  const anew = clusterOf(['n1'])
  const { store } = await anew.start('n1', Number(new URL(n1!.url).port))
  await expect(adding.result()).rejects.toMatchObject({ reason: { _tag: 'Indeterminate' } })
  expect(heard).toContain('Snapshot')
  expect(page.getState().counter).toBe(0)
  await page.dispatch(counter.added(100)).result()
  expect(store.getState().counter).toBe(100)
})

it('a page does not take the commands of another history for its own, although their session has its name', async () => {
  const old = clusterOf(['n1'])
  const n1 = await old.start('n1')
  const port = Number(new URL(n1.url).port)
  const { webSocket, said$ } = recordedSockets()
  const page = old.connect({ webSocket, reconnectMs: { min: 1_000, max: 1_000 } })
  await page.dispatch(counter.added(1)).result()
  n1.kill()

  const anew = clusterOf(['n1'])
  await anew.start('n1', port)
  const other = anew.connect()
  for (let n = 0; n < 3; n++) await other.dispatch(counter.added(2)).result()
  await until(page.state$, (state) => state.counter === 6)
  await other.dispatch(counter.added(2)).result()
  await until(page.state$, (state) => state.counter === 8)
  const shown = until(said$, (text) => text.includes('"payload":100')).then(() => page.optimistic.getState().counter)
  await page.dispatch(counter.added(100)).result()
  expect(await shown).toBe(108)
})

it('a page that closes says what it knows', async () => {
  const cluster = clusterOf(['n1', 'n2'])
  await cluster.start('n1')
  const page = cluster.connect()
  const adding = page.dispatch(counter.added(1))
  page.close()
  await expect(adding.result()).rejects.toMatchObject({ reason: { _tag: 'Stopped' } })
  await expect(page.dispatch(counter.added(1)).result()).rejects.toMatchObject({ reason: { _tag: 'Stopped' } })
})
