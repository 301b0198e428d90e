import { describe, expect, it } from '@jest/globals'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { firstValueFrom } from 'rxjs'
import { WebSocket } from 'ws'
import { connectStore } from '../../../../streams/products/store/page/connectStore.js'
import { serveStore } from '../../../../streams/products/store/serve/serveStore.js'
import { counter, storeCluster } from '../cluster.js'

describe('an option that cannot work is refused before anything starts', () => {
  const store = storeCluster({ counter }).make('n1')

  it.each([
    [{ port: undefined }, 'port: must be given, or else `server`, and never both'],
    [{ server: createServer() }, 'port: must be given, or else `server`, and never both'],
    [{ port: 65_536 }, 'port: must be a whole number from 0 to 65535, not 65536'],
    [{ port: undefined, server: {} }, 'server: must be an object with on and address, not an object'],
    [{ host: 7 }, 'host: must be a string, not 7'],
    [{ path: 7 }, 'path: must be a string, not 7'],
    [{ authenticate: undefined }, 'authenticate: must be given: check the token of a page there, or write `() => true`'],
    [{ authenticate: 'secret' }, 'authenticate: must be a function, not "secret"'],
    [{ hostNames: 'a' }, 'hostNames: must be an array, not "a"'],
    [{ corsOrigins: [7] }, 'corsOrigins: must be a string, not 7'],
    [{ maxConnections: 0 }, 'maxConnections: must be a whole number above 0, not 0'],
    [{ maxMessageBytes: 1 }, 'maxMessageBytes: must be a whole number from 1024 on, not 1'],
    [{ maxBufferedBytes: 0 }, 'maxBufferedBytes: must be a whole number above 0, not 0'],
    [{ maxRingBytes: 0.5 }, 'maxRingBytes: must be a whole number above 0, not 0.5'],
    [{ heartbeatMs: 0 }, 'heartbeatMs: must be a whole number above 0, not 0'],
    [{ scheduler: null }, 'scheduler: must be an object with now and schedule, not null'],
  ])('of serveStore: %#', (wrong, message) => {
    expect(() => serveStore(store, { port: 0, authenticate: () => true, ...(wrong as object) })).toThrow(message)
  })

  it('of serveStore: a store of another kind', () => {
    expect(() => serveStore({} as never, { port: 0, authenticate: () => true })).toThrow('store: must be made by `createStore`')
  })

  it('of serveStore: a port that is taken is reported as an error', async () => {
    const taken = createServer().listen(0, '127.0.0.1')
    await once(taken, 'listening')
    const { port } = taken.address() as AddressInfo
    await expect(firstValueFrom(serveStore(store, { port, authenticate: () => true }))).rejects.toMatchObject({ _tag: 'AddressInUse' })
    taken.close()
  })

  const options = { url: 'ws://127.0.0.1:1', slices: { counter }, webSocket: WebSocket }
  it.each([
    [{ url: [] }, 'url: must be an address, or an array with some'],
    [{ url: 'http://127.0.0.1' }, 'url: must begin with ws:// or wss:// and be an address, not "http://127.0.0.1"'],
    [{ url: ['ws://127.0.0.1', 7] }, 'url: must be a string, not 7'],
    [{ slices: null }, 'slices: must be an object, not null'],
    [{ slices: { sum: counter } }, 'slices.sum: has the name counter: give it the same name here'],
    [{ webSocket: 7 }, 'webSocket: must be a function, not 7'],
    [{ offline: true }, 'offline: must be made by `offlineStorage({ name, user })`'],
    [{ token: 7 }, 'token: must be a string, not 7'],
    [{ maxPending: 0 }, 'maxPending: must be a whole number above 0, not 0'],
    [{ connectTimeoutMs: 0 }, 'connectTimeoutMs: must be a whole number above 0, not 0'],
    [{ reconnectMs: { min: 2, max: 1 } }, 'reconnectMs: must be { min, max }, whole numbers with 1 ≤ min ≤ max'],
    [{ scheduler: null }, 'scheduler: must be an object with now and schedule, not null'],
    [{ random: 0.5 }, 'random: must be a function, not 0.5'],
  ])('of connectStore: %#', (wrong, message) => {
    expect(() => connectStore({ ...options, ...(wrong as object) })).toThrow(message)
  })
})
