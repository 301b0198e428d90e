import { afterEach, expect, it } from '@jest/globals'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { firstValueFrom, lastValueFrom, ReplaySubject, Subscription } from 'rxjs'
import { WebSocket } from 'ws'
import { openStore } from '../../../../streams/products/store/open/openStore.js'
import { type StoreListening, serveStore } from '../../../../streams/products/store/serve/serveStore.js'
import { connectStore } from '../../../../streams/store.js'
import { counter, storeCluster } from '../cluster.js'
import { stranger } from './sockets.js'

let lifetime = new Subscription()
afterEach(() => {
  lifetime.unsubscribe()
  lifetime = new Subscription()
})

const serve = (options: Partial<Parameters<typeof serveStore>[1]>) => {
  const store = storeCluster({ counter }).make('n1')
  const listening$ = new ReplaySubject<StoreListening>(1)
  lifetime.add(serveStore(store, { authenticate: () => true, ...options }).subscribe(listening$))
  return { store, listening$ }
}

it('a port of its own speaks only WebSocket, and says so', async () => {
  const { port } = await firstValueFrom(serve({ port: 0 }).listening$)
  const answer = await fetch(`http://127.0.0.1:${port}/`)
  expect([answer.status, await answer.text()]).toEqual([426, 'This port speaks WebSocket only.\n'])
})

it('a server that is given goes on when the store is served no more', async () => {
  const server = createServer((_, res) => res.end('page')).listen(0, '127.0.0.1')
  lifetime.add(() => server.close())
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const { store, listening$ } = serve({ server })
  expect(await firstValueFrom(listening$)).toEqual({ host: '127.0.0.1', port })
  const page = await stranger(`ws://127.0.0.1:${port}`)
  expect(page.socket.readyState).toBe(1)
  store.kill()
  expect(await lastValueFrom(listening$)).toEqual({ host: '127.0.0.1', port })
  await page.closed
  const answer = await fetch(`http://127.0.0.1:${port}/`, { headers: { connection: 'close' } })
  expect(await answer.text()).toBe('page')
})

it('a store that closes sends its pages to another server, also those that come meanwhile', async () => {
  const { store, listening$ } = serve({ port: 0 })
  const url = `ws://127.0.0.1:${(await firstValueFrom(listening$)).port}`
  store.start()
  const early = await stranger(url)
  store.dispatch(counter.added(1)) // It holds the store open, because no virtual time passes.
  store.close()
  const late = await stranger(url)
  for (const { closed } of [early, late]) expect(await closed).toEqual({ code: 4503, reason: 'This server is closing: ask another one.' })
})

it('serves the store of `openStore`, with a user whose view begins as -0', async () => {
  const data = mkdtempSync(join(tmpdir(), 'rxraft-pages-'))
  lifetime.add(() => rmSync(data, { recursive: true }))
  await using store = await openStore({ id: 'n1', peers: 'local', data, log: null, slices: { counter } })
  const served$ = serveStore(store, {
    port: 0,
    authenticate: () => 'ann',
    view: (state) => ({ counter: -state.counter }),
    mayDispatch: () => true,
  })
  const { port } = await new Promise<StoreListening>((resolve) => lifetime.add(served$.subscribe(resolve)))
  await using page = connectStore({ url: `ws://127.0.0.1:${port}`, slices: { counter }, webSocket: WebSocket })
  await page.dispatch(counter.added(2)).result()
  expect([store.getState().counter, page.getState().counter]).toEqual([2, -2])
})
