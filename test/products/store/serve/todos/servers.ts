import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { memoryNetwork, memoryStorage } from 'rxraft'
import { createStore } from 'rxraft/store'
import { serveStore, where } from 'rxraft/ws'
import { servePage } from '../../../../../examples/servePage.js'
import { todos } from './todos.js'
import { userOf } from './users.js'

const cluster = ['n1', 'n2', 'n3']

/** Three servers. Each has the page at its own port, and the store beside it. A page goes on at any of them. */
export const startServers = async (ports: ReadonlyArray<number>) => {
  const network = memoryNetwork()
  const origins: string[] = []
  const servers = cluster.map((_, i) => servePage('test/products/store/serve/todos', { ORIGINS: origins }).listen(ports[i], '127.0.0.1'))
  await Promise.all(servers.map((server) => once(server, 'listening')))
  origins.push(...servers.map((server) => `http://127.0.0.1:${(server.address() as AddressInfo).port}`))

  return cluster.map((id, i) => {
    const [server, origin, storage] = [servers[i]!, origins[i]!, memoryStorage(cluster)]
    const start = () => {
      const store = createStore({ id, network: network.join(id), storage, slices: { todos } })
      store.start()
      serveStore(store, {
        server,
        path: '/store',
        corsOrigins: origins,
        authenticate: userOf,
        view: (state, user) => ({ todos: where(state.todos, ['owner', 'sharedWith'], user.id) }),
        mayDispatch: () => true, // The reducers check whose a todo is.
      }).subscribe()
      return store
    }
    let store = start()
    return {
      origin,
      store: () => store,
      kill: (): void => {
        store.kill()
        server.close().closeAllConnections()
      },
      restart: async (): Promise<void> => {
        await once(server.listen(Number(new URL(origin).port), '127.0.0.1'), 'listening')
        store = start()
      },
    }
  })
}
