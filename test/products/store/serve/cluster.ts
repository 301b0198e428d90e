import * as t from 'io-ts'
import { filter, firstValueFrom, map, merge, type Observable, Subscription } from 'rxjs'
import { WebSocket } from 'ws'
import { memoryNetwork } from '../../../../streams/network/memory/memoryNetwork.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import { createStore, type Store } from '../../../../streams/products/store/createStore.js'
import { connectStore, type ConnectedStore } from '../../../../streams/products/store/page/connectStore.js'
import type { ConnectOptions } from '../../../../streams/products/store/page/options.js'
import { reducer } from '../../../../src/products/store/reduce/reducer.js'
import { slice, type StateOf } from '../../../../streams/products/store/define/slice.js'
import type { ServeStoreOptions } from '../../../../streams/products/store/serve/options.js'
import { serveStore, type StoreListening } from '../../../../streams/products/store/serve/serveStore.js'
import { counter, todos } from '../cluster.js'

/** How far each page has counted. A command that comes twice, or out of its order, throws. */
export const tally = slice({
  name: 'tally',
  initial: {} as Record<string, number>,
  reducers: {
    counted: reducer(t.type({ page: t.string, n: t.number }), (draft: Record<string, number>, { page, n }) => {
      const before = draft[page] ?? 0
      if (n !== before + 1) throw new Error(`${page} is at ${before}, so ${n} does not come next`)
      draft[page] = n
    }),
  },
})

export const slices = { todos, counter, tally }
type Slices = typeof slices
export type State = StateOf<Slices>

/** The first value that fits. */
export const until = <T>(stream$: Observable<T>, fits: (value: T) => boolean): Promise<T> => firstValueFrom(stream$.pipe(filter(fits)))

export interface Served {
  readonly store: Store<State>
  readonly url: string
  /** Ends the server like a killed process. */
  readonly kill: () => void
}

/** Servers in this process, in real time, that serve pages over real sockets. `lifetime` ends them and the pages. */
export const servedCluster = (cluster: ReadonlyArray<string>, options: Partial<ServeStoreOptions> = {}) => {
  const lifetime = new Subscription()
  const network = memoryNetwork()
  const disks = new Map(cluster.map((id) => [id, memoryStorage(cluster)]))
  const servers = new Map<string, Served>()

  const start = async (id: string, port = 0): Promise<Served> => {
    const store = createStore({ id, network: network.join(id), storage: disks.get(id)!, slices })
    store.start()
    const serving = new Subscription()
    lifetime.add(serving)
    lifetime.add(() => store.kill())
    const listening = await new Promise<StoreListening>((resolve, reject) => {
      serving.add(serveStore(store, { port, authenticate: () => true, ...options }).subscribe({ next: resolve, error: reject }))
    })
    const kill = (): void => {
      store.kill()
      serving.unsubscribe()
      servers.delete(id)
    }
    const served = { store, url: `ws://127.0.0.1:${listening.port}`, kill }
    servers.set(id, served)
    return served
  }

  const leader = (): Promise<Served> =>
    firstValueFrom(
      merge(
        ...[...servers.values()].map((served) =>
          served.store.raft.role$.pipe(
            filter((role) => role === 'Leader'),
            map(() => served),
          ),
        ),
      ),
    )

  const connect = (own: Partial<ConnectOptions<Slices>> = {}): ConnectedStore<State> => {
    const url = [...servers.values()].map((server) => server.url)
    const page = connectStore({ url, slices, webSocket: WebSocket, reconnectMs: { min: 10, max: 100 }, ...own })
    lifetime.add(() => void page.close())
    return page
  }

  return {
    lifetime,
    network,
    leader,
    start,
    startAll: () => Promise.all(cluster.map((id) => start(id))),
    connect,
    servers: () => [...servers.values()],
    /** Kills the present leader, and starts it again when there is another one. Returns its id. */
    killLeader: async (): Promise<string> => {
      const { store, url, kill } = await leader()
      kill()
      await leader()
      await start(store.id, Number(new URL(url).port))
      return store.id
    },
  }
}
