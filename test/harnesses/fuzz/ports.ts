import { filter, firstValueFrom, lastValueFrom, merge, Subscription } from 'rxjs'
import { createHost } from '../../../streams/server/host.js'
import { createKvServer } from '../../../streams/products/kv/server/kvServer.js'
import { memoryNetwork } from '../../../streams/network/memory/memoryNetwork.js'
import { createShardedServer } from '../../../streams/products/kv/shards/shardedServer.js'
import { memoryStorage } from '../../../streams/storage/memory/memoryStorage.js'
import { seeded } from '../../../streams/testing/random.js'
import { GrpcClient } from '../etcdCompare/client.js'
import { listen as listenForEtcd } from '../../products/kv/etcd/listen.js'
import { ask, listen } from '../../products/kv/rest/httpCluster.js'
import { everyRequest, type Target } from './requests.js'
import { oneOf } from './values.js'

export interface PortsFuzz {
  readonly seed: number
  /** How often each request is sent while the cluster serves. */
  readonly rounds: number
  readonly isSharded: boolean
  readonly hasUsers: boolean
}

const ids = ['n1', 'n2', 'n3']
const inFlight = 48

/** Enables users, and gives the token of root. */
const tokenOfRoot = async (url: string): Promise<string> => {
  const root = { name: 'root', password: 'secret' }
  const post = async (path: string, body: object): Promise<string> => {
    for (;;) {
      const { status, text } = await ask(url, { method: 'POST', path, body: JSON.stringify(body) })
      if (status < 500) return text
    }
  }
  for (const change of [{ type: 'addUser', ...root }, { type: 'grantRole', user: 'root', role: 'root' }, { type: 'enable' }])
    await post('/v1/auth', change)
  return (JSON.parse(await post('/v1/login', root)) as { readonly token: string }).token
}

/**
 * Sends wrong requests to all routes of three servers: before they start, while they start, serve and stop, and after
 * that. Gives the bugs that they reported, and the reasons of those that stopped by themselves. An error that nothing
 * catches ends the process, as it would end a server.
 */
export const fuzzPorts = async ({ seed, rounds, isSharded, hasUsers }: PortsFuzz): Promise<ReadonlyArray<string>> => {
  const random = seeded(seed)
  const network = memoryNetwork()
  const open = new Subscription()
  const findings = new Set<string>()
  const peers: Record<string, string> = {}
  const machineOf = async (id: string, i: number) => {
    const storage = memoryStorage(ids, { incarnation: `${i + 1}`.padStart(32, '0') })
    const groups = isSharded ? createShardedServer({ machines: ids, host: createHost({ id, network: network.host(id), storage }) }) : null
    const server = groups?.server(0) ?? createKvServer({ id, network: network.join(id), storage })
    const options = { server, port: 0, peers, leaderWaitMs: 20, onTrouble: (trouble: string) => void findings.add(trouble) }
    const [http, etcd] = await Promise.all([listen({ ...options, groups }, open), listenForEtcd(options, open)])
    const grpc = new GrpcClient(etcd.port)
    peers[id] = http.url
    open.add(() => grpc.close())
    open.add(() => (groups ?? server).kill())
    for (const { raft } of [server, groups ?? server]) raft.stopped$.subscribe((why) => 'message' in why && findings.add(why.message))
    return { life: groups ?? server, server, http, etcd, grpc }
  }
  const machines = await Promise.all(ids.map(machineOf))

  /** Sends each request once, and calls `midway` when half of them are sent. */
  const round = async (token?: string, midway?: () => unknown): Promise<void> => {
    const left = everyRequest.map((send) => ({ send, at: random() })).sort((a, b) => a.at - b.at)
    const targets = machines.map(({ http, etcd, grpc }): Target => ({ httpPort: http.port, etcdPort: etcd.port, grpc, token }))
    const client = async (): Promise<void> => {
      while (left.length > 0) {
        if (left.length === everyRequest.length >> 1) midway?.()
        await left.pop()!.send(oneOf(targets, random), random)
      }
    }
    await Promise.all(Array.from({ length: inFlight }, client))
  }

  await round()
  await round(undefined, () => machines.forEach(({ life }) => life.start()))
  await Promise.all(machines.map(({ server }) => firstValueFrom(server.store$.pipe(filter(({ historyId }) => historyId !== null)))))
  const token = hasUsers ? await tokenOfRoot(peers['n1']!) : undefined
  for (let i = 0; i < rounds; i++) await round(token)
  await round(token, () => machines.forEach(({ life }) => life.close().subscribe()))
  await round(token)
  const closed$ = () => merge(...machines.flatMap(({ http, etcd }) => [http.close(), etcd.close()]))
  await round(token, () => void lastValueFrom(closed$(), { defaultValue: null }))
  open.unsubscribe()
  return [...findings]
}
