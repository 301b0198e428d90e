import { combineLatest, filter, firstValueFrom, lastValueFrom } from 'rxjs'
import { createHost } from '../../../../streams/server/host.js'
import { kvHttp, type KvListening } from '../../../../streams/products/kv/rest/http.js'
import { memoryNetwork } from '../../../../streams/network/memory/memoryNetwork.js'
import { createShardedServer, type ShardedServer } from '../../../../streams/products/kv/shards/shardedServer.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import type { ShardMap } from '../../../../src/products/kv/shards/map.js'
import { ignoreStalls } from '../../../stalls.js'
import { isComplete } from '../../../../src/products/kv/shards/duties.js'

const isSettled = ({ epoch, groups }: ShardMap): boolean =>
  epoch > 0 && groups.every((group) => isComplete(group) && group.leader === group.preferredLeader)

/** Waits until all machines know that no replica and no leader moves any more. Only then may a test remember one. */
export const untilSettled = (servers: ReadonlyArray<ShardedServer>): Promise<unknown> =>
  firstValueFrom(
    combineLatest(servers.map(({ map$ }) => map$)).pipe(
      filter((maps) => maps.every((map) => isSettled(map) && map.epoch === maps[0]!.epoch)),
    ),
  )

/** Machines in memory, each with its HTTP server, on the real clock. `urls` are their addresses, by name. */
export const httpMachines = async (
  machines: ReadonlyArray<string>,
  options: { readonly answerTimeoutMs?: number; readonly leaderWaitMs?: number } = {},
) => {
  const urls: Record<string, string> = {}
  ignoreStalls()
  const network = memoryNetwork()
  const listen = (groups: ShardedServer): Promise<KvListening> =>
    new Promise((resolve, reject) => {
      kvHttp({ ...options, server: groups.server(0)!, groups, port: 0, peers: urls, dashboard: false }).subscribe({
        next: resolve,
        error: reject,
      })
    })
  const disks = machines.map((_, i) => memoryStorage(machines, { incarnation: `${i + 1}`.padStart(32, '0') }))
  const serverOf = (id: string, i: number): ShardedServer =>
    createShardedServer({
      machines,
      host: createHost({ id, network: network.host(id), storage: disks[i]! }),
      electionTimeoutMs: { min: 500, max: 1_000 },
    })
  const servers = machines.map(serverOf)
  const listening = await Promise.all(servers.map(listen))
  listening.forEach(({ url }, i) => (urls[machines[i]!] = url))
  for (const server of servers) server.start()
  return {
    urls,
    servers,
    /** Kills a machine. The next one on its disk listens, and has not started yet. */
    revive: async (id: string): Promise<ShardedServer> => {
      const i = machines.indexOf(id)
      servers[i]!.kill()
      servers[i] = serverOf(id, i)
      listening.push(await listen(servers[i]))
      urls[id] = listening.at(-1)!.url
      return servers[i]
    },
    close: async (): Promise<void> => {
      for (const server of servers) server.kill()
      await Promise.all(listening.map((one) => lastValueFrom(one.close(), { defaultValue: null })))
    },
  }
}
