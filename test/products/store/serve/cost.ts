import { once } from 'node:events'
import * as t from 'io-ts'
import { Subscription } from 'rxjs'
import { WebSocket } from 'ws'
import { memoryNetwork, memoryStorage } from '../../../../streams/index.js'
import { createStore, slice } from '../../../../streams/store.js'
import { serveStore, type StoreListening, where } from '../../../../streams/ws.js'
import { hello } from './sockets.js'

/* Prints what one change costs a server with 20,000 items of 1,000 users: without a page, with one, and with 1,000. */

const users = Array.from({ length: 1_000 }, (_, i) => `u${i}`)
const items = Array.from({ length: 20_000 }, (_, id) => ({ id, owner: users[id % users.length]!, count: 0 }))
const list = slice({
  name: 'list',
  initial: items,
  reducers: (reducer) => ({ raised: reducer(t.number, (draft, at) => void draft[at]!.count++) }),
})
const byUser = slice({
  name: 'byUser',
  initial: Object.fromEntries(users.map((id) => [id, items.filter(({ owner }) => owner === id)])),
  reducers: (reducer) => ({ raised: reducer(t.number, (draft, at) => void draft['u0']![at]!.count++) }),
})

const store = createStore({ id: 'n1', network: memoryNetwork().join('n1'), storage: memoryStorage(['n1']), slices: { list, byUser } })
store.start()
let [views, bytes] = [0, 0]
const serving = new Subscription()
const served$ = serveStore(store, {
  port: 0,
  heartbeatMs: 600_000,
  reauthenticateMs: 600_000,
  authenticate: (token) => token,
  view: (state, { id }) => (views++, { list: where(state.list, 'owner', id), byUser: { [id]: state.byUser[id] } }),
  mayDispatch: () => true,
})
const { port } = await new Promise<StoreListening>((resolve) => serving.add(served$.subscribe(resolve)))

const connect = async (token: string): Promise<void> => {
  const socket = new WebSocket(`ws://127.0.0.1:${port}`)
  await once(socket, 'open')
  socket.send(JSON.stringify({ ...hello, token }))
  await once(socket, 'message')
  socket.on('message', (data: Buffer) => (bytes += data.length))
}

const changes = 100
let connected = 0
for (const pages of [0, 1, 1_000]) {
  while (connected < pages) await connect(users[connected++]!)
  for (const [layout, command] of Object.entries({ 'one list': list.raised(7_000), 'a key for each user': byUser.raised(7) })) {
    for (let i = 0; i < 20; i++) await store.dispatch(command).result()
    const [before, cpu] = [{ views, bytes }, process.cpuUsage()]
    for (let i = 0; i < changes; i++) await store.dispatch(command).result()
    const { user, system } = process.cpuUsage(cpu)
    const each = (sum: number): string => (sum / changes).toFixed(1)
    console.log(
      `${pages} pages, ${layout}: ${each((user + system) / 1_000)} ms, ${each(views - before.views)} views, ${each(bytes - before.bytes)} bytes`,
    )
  }
}
serving.unsubscribe()
store.close()
