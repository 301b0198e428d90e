import { Subscription } from 'rxjs'
import { kvHttp } from '../../../streams/products/kv/rest/http.js'
import { createKvServer, type KvServer } from '../../../streams/products/kv/server/kvServer.js'
import { createHost } from '../../../streams/server/host.js'
import { memoryNetwork } from '../../../streams/network/memory/memoryNetwork.js'
import { memoryStorage } from '../../../streams/storage/memory/memoryStorage.js'
import { createShardedServer, type ShardedServer } from '../../../streams/products/kv/shards/shardedServer.js'

/* The two stores of the comparison. They are in memory, answer HTTP on the loopback, and run on the real clock. */

const electionTimeoutMs = { min: 300, max: 600 }

type Listened = Parameters<typeof kvHttp>[0]

const listen = (running: Subscription, options: Listened): Promise<{ readonly url: string; readonly port: number }> =>
  new Promise((resolve, reject) => running.add(kvHttp({ ...options, dashboard: false }).subscribe({ next: resolve, error: reject })))

/** A store without shards. */
export const plainStore = async () => {
  const server: KvServer = createKvServer({ id: 'n1', network: memoryNetwork().join('n1'), storage: memoryStorage(['n1']) })
  const running = new Subscription(() => server.kill())
  const { url } = await listen(running, { server, port: 0 })
  server.start()
  return { urls: [url], close: () => running.unsubscribe() }
}

/** A store of five machines, which has no shard yet. */
export const shardedStore = async () => {
  const ids = ['n1', 'n2', 'n3', 'n4', 'n5']
  const network = memoryNetwork()
  const disks = new Map(ids.map((id, i) => [id, memoryStorage(ids, { incarnation: `${i + 1}`.padStart(32, '0') })]))
  const peers: Record<string, string> = {}
  const machines = new Map<string, { readonly groups: ShardedServer; readonly running: Subscription; readonly port: number }>()

  const start = async (id: string): Promise<void> => {
    const host = createHost({ id, network: network.host(id), storage: disks.get(id)! })
    const groups = createShardedServer({ machines: ids, host, electionTimeoutMs })
    const running = new Subscription(() => groups.kill())
    const { url, port } = await listen(running, { server: groups.server(0)!, groups, port: machines.get(id)?.port ?? 0, peers })
    peers[id] = url
    machines.set(id, { groups, running, port })
    groups.start()
  }
  const kill = (id: string): void => machines.get(id)!.running.unsubscribe()
  for (const id of ids) await start(id)
  return { ids, urls: Object.values(peers), machine: (id: string) => machines.get(id)!.groups, start, kill, close: () => ids.forEach(kill) }
}
