import { afterEach, describe, expect, it } from '@jest/globals'
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { WebSocket, WebSocketServer } from 'ws'
import { connectStore } from '../../../../streams/products/store/page/connectStore.js'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import { record } from '../../kv/server/cluster.js'
import { counter, todos } from '../cluster.js'
import { servedCluster, until } from './cluster.js'
import { hello, recordedSockets, stranger } from './sockets.js'
import { ignoreStalls } from '../../../stalls.js'

ignoreStalls()

let lifetime = { unsubscribe: (): void => undefined }
afterEach(() => lifetime.unsubscribe())

const clusterOf = (...args: Parameters<typeof servedCluster>) => {
  const cluster = servedCluster(...args)
  lifetime = cluster.lifetime
  return cluster
}

/** A token that a page gets when `open` is called: until then it stays away. */
const gate = () => {
  let open = (): void => undefined
  const opened = new Promise<void>((resolve) => (open = resolve))
  let calls = 0
  return { open, token: async () => (calls++ === 0 ? '' : opened.then(() => '')) }
}

describe('a page', () => {
  it('gets the state once, and then each change', async () => {
    const cluster = clusterOf(['n1'])
    const { store } = await cluster.start('n1')
    await store.dispatch(todos.added({ id: 'a', text: 'write' })).result()

    const page = cluster.connect()
    const { values: states } = record(page.state$)
    expect(states).toEqual([{ todos: [], counter: 0, tally: {} }])
    await until(page.state$, (state) => state.todos.length === 1)
    for (const n of [1, 2, 3]) await store.dispatch(counter.added(n)).result()
    await until(page.state$, (state) => state.counter === 6)
    expect(states.slice(1).map((state) => state.counter)).toEqual([0, 1, 3, 6])
    expect(page.getState()).toEqual(store.getState())
  })

  it('dispatches: the command is reduced on the servers and here when its promise resolves', async () => {
    const cluster = clusterOf(['n1', 'n2', 'n3'])
    const servers = await cluster.startAll()
    const page = cluster.connect({ url: servers[1]!.url })
    const { values: sums } = record(page.select((state) => state.counter))
    const { values: optimistic } = record(page.optimistic$)
    const index = await page.dispatch(counter.added(2)).result()
    expect(page.getState().counter).toBe(2)
    expect(sums).toEqual([0, 2])
    expect(new Set(optimistic.map((state) => state.counter))).toEqual(new Set([0, 2]))
    await expect(page.dispatch(todos.added({ id: 'a', text: '' })).result()).resolves.toBeGreaterThan(index)
    await expect(page.dispatch(todos.added({ id: 'a', text: '' })).result()).rejects.toThrow('there is a todo a already')
  })

  it.each([
    { bound: 'that the ring has', maxRingBytes: 1 << 20, then: ['Welcome', 'Changes'] },
    { bound: 'that the ring has lost', maxRingBytes: 1, then: ['Welcome', 'Snapshot', 'part'] },
  ])('comes back after changes $bound, and misses none', async ({ maxRingBytes, then }) => {
    const cluster = clusterOf(['n1'], { maxRingBytes })
    const { store } = await cluster.start('n1')
    const { open, token } = gate()
    const { webSocket, heard, cut } = recordedSockets()
    const page = cluster.connect({ webSocket, token })
    const add = (id: string) => store.dispatch(todos.added({ id, text: '' })).result()
    const has = (count: number) => until(page.state$, (state) => state.todos.length >= count)
    await add('a')
    await has(1)
    await add('b')
    await has(2)

    heard.length = 0
    cut()
    await until(page.connection$, ({ _tag }) => _tag === 'Waiting')
    for (const id of ['c', 'd']) await add(id)
    open()
    await has(4)
    expect(heard).toEqual(then)
    expect(page.getState()).toEqual(store.getState())
  })

  it.each([
    ['0.5.0', { ...hello, logFormat: 5 }],
    ['0.1.0', { _tag: 'Hello', format: 1, token: null, session: null, has: null }],
  ])('of %s is told to load again', async (_, older) => {
    const { url } = await clusterOf(['n1']).start('n1')
    const page = await stranger(url)
    page.say(older)
    const [code, reason] = (await once(page.socket, 'close')) as [number, Buffer]
    expect([code, reason.toString()]).toEqual([4400, expect.stringContaining('load the page again')])
  })

  it('that reads slowly has no backlog: it gets the state instead of many changes', async () => {
    const cluster = clusterOf(['n1'], { maxRingBytes: 1 << 20, maxBufferedBytes: 1 << 16 })
    const { store, url } = await cluster.start('n1')
    const slow = await stranger(url)
    slow.say(hello)
    await slow.next('Snapshot')
    slow.socket.pause()
    const text = 'x'.repeat(300_000)
    const changes = 60 // Half of them are long: 9 MB, more than the system keeps for a page that does not read.
    for (let i = 0; i < changes; i++) await store.dispatch(i % 2 === 0 ? todos.added({ id: 'a', text }) : todos.cleared()).result()
    let received = 0
    slow.socket.on('message', (data: Buffer) => (received += Number(data.toString().startsWith('{"_tag"'))))
    slow.socket.resume()
    const { appliedIndex } = await slow.next('Snapshot')
    expect(appliedIndex).toBeGreaterThan(0)
    expect(received).toBeLessThan(changes)
  })
})

describe('a server that a page cannot follow', () => {
  const welcome = '{"_tag":"Welcome","heartbeatMs":10,"maxCommandBytes":1000,"user":null,"isResumed":false,"isRolledBack":false}'
  const snapshot = '{"_tag":"Snapshot","history":"h","appliedIndex":1,"version":1,"place":null,"reduced":null,"hasSession":true,"parts":1}'

  /** A page at a server that answers a greeting with these texts. */
  const pageAt = async (texts: ReadonlyArray<string>) => {
    const server = new WebSocketServer({ port: 0, host: '127.0.0.1' })
    server.on('connection', (socket) => socket.on('message', () => texts.forEach((text) => socket.send(text))))
    await once(server, 'listening')
    const scheduler = new VirtualScheduler()
    const { port } = server.address() as AddressInfo
    const page = connectStore({
      url: `ws://127.0.0.1:${port}`,
      slices: { counter },
      webSocket: WebSocket,
      scheduler,
      connectTimeoutMs: 500,
    })
    lifetime = {
      unsubscribe: () => {
        page.close()
        server.close()
      },
    }
    const waiting = until(page.connection$, ({ _tag }) => _tag === 'Waiting')
    return { page, scheduler, waiting, greeted: once(server, 'connection').then(([socket]) => once(socket as WebSocket, 'message')) }
  }

  it.each(['{', '{"_tag":"Later"}', '{"_tag":"Answer","isUnsure":false,"result":{}}'])('says %s: the page tries again', async (text) => {
    const { waiting } = await pageAt([welcome, text])
    await expect(waiting).resolves.toMatchObject({ reason: 'The server sent what this page cannot read: load the page again.' })
  })

  it('is silent: it has `connectTimeoutMs` for its welcome, and then three heartbeats', async () => {
    const silent = { _tag: 'Waiting', reason: 'The server is silent.' }
    const mute = await pageAt([])
    await mute.greeted
    mute.scheduler.runUntil(499)
    const { values } = record(mute.page.connection$)
    expect(values).toMatchObject([{ _tag: 'Connecting' }])
    mute.scheduler.runUntil(500)
    await expect(mute.waiting).resolves.toEqual(silent)
    lifetime.unsubscribe()

    const { page, scheduler, waiting } = await pageAt([welcome, snapshot, '{}'])
    await until(page.connection$, ({ _tag }) => _tag === 'Following')
    scheduler.runUntil(30)
    await expect(waiting).resolves.toEqual(silent)
  })
})
