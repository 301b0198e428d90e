import { EMPTY } from 'rxjs'
import { createHost } from '../../../../streams/server/host.js'
import { createShardedServer, type ShardedServer } from '../../../../streams/products/kv/shards/shardedServer.js'
import type { ShardedServerOptions } from '../../../../streams/products/kv/shards/options.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import { last } from '../server/cluster.js'
import { seededRandom, virtualTime } from '../../../virtualTime.js'

/** Machines of a sharded store, in virtual time. Their disks survive `crash`. */
export const machinesOf = (
  ids: ReadonlyArray<string>,
  options: Partial<ShardedServerOptions> = {},
  seed = 1,
  { writeMs = 0, tellsEnds = false } = {},
) => {
  const { scheduler, random, network, run } = virtualTime(seededRandom(seed), { tellsEnds })
  const disks = new Map<string, ReturnType<typeof memoryStorage>>()
  const servers = new Map<string, ShardedServer>()

  /** A write that begins on one of these machines takes five seconds. */
  const slowDisks = new Set<string>()
  let made = 0
  const diskOf = (id: string, machines: ReadonlyArray<string>) =>
    memoryStorage(machines, {
      incarnation: `${++made}`.padStart(32, '0'),
      scheduler,
      get writeMs() {
        return slowDisks.has(id) ? 5_000 : writeMs
      },
    })
  /** `built` gets the machine before it starts. `own` are options for this machine alone. */
  const start = (
    id: string,
    machines: ReadonlyArray<string> = ids,
    built: (server: ShardedServer) => unknown = () => undefined,
    own: Partial<ShardedServerOptions> = {},
  ): ShardedServer => {
    if (!disks.has(id)) disks.set(id, diskOf(id, machines))
    const host = createHost({ id, network: network.host(id), storage: disks.get(id)! })
    const server = createShardedServer({ host, machines, scheduler, random, ...options, ...own })
    servers.set(id, server)
    built(server)
    server.start()
    return server
  }

  return {
    scheduler,
    random,
    network,
    disks,
    slowDisks,
    servers,
    start,
    startAll: () => ids.map((id) => start(id)),
    server: (id: string): ShardedServer => servers.get(id)!,
    crash: (id: string): void => {
      servers.get(id)!.kill()
      servers.delete(id)
    },
    /** Its disk is lost too. It begins with an empty one that is made to join. */
    loseDisk: (id: string): void => {
      servers.get(id)!.kill()
      disks.delete(id)
      start(id, [])
    },
    /** The machine that leads a group. */
    leaderOf: (group: number): string | undefined =>
      [...servers].find(([, server]) => last(server.server(group)?.raft.role$ ?? EMPTY) === 'Leader')?.[0],
    run,
  }
}
