import { anonymous, type KvRequest } from '../../../../src/products/kv/command.js'
import type { Caller } from '../../../../src/products/service/caller.js'
import { key } from '../../../../src/products/service/key.js'
import { type Gateway, gateway } from '../../../../streams/products/kv/gateway/gateway.js'
import { peersOf } from '../../../../streams/products/kv/gateway/peers.js'
import { rebuilding } from '../../../../streams/products/kv/gateway/rebuilding.js'
import { bytes, ids, record, text, virtualCluster } from '../server/cluster.js'

/** Three servers in virtual time, with a gateway before each. */
export const gatewayCluster = (seed: number, optionsOf?: Parameters<typeof virtualCluster>[3]) => {
  const gateways = new Map<string, Gateway>()
  const cluster = virtualCluster(seed, {}, undefined, optionsOf)
  const { scheduler } = cluster
  const options = { scheduler, leaderWaitMs: 4_000, maxRequests: 1_000, maxWatches: 10, maxWatchBehind: 10, watchHeartbeatMs: 1_000 }
  const open = (id: string): void => {
    const server = cluster.server(id)
    gateways.set(id, gateway({ ...options, server, peers: peersOf({ server, scheduler, isRebuilding: rebuilding(server) }) }))
  }
  ids.forEach(open)
  return {
    ...cluster,
    gatewayOf: (id: string): Gateway => gateways.get(id)!,
    crash: (id: string): void => {
      gateways.get(id)!.stop()
      gateways.delete(id)
      cluster.crash(id)
    },
    restart: (id: string): void => {
      cluster.start(id)
      open(id)
    },
    execute: (id: string, request: KvRequest) => record(gateways.get(id)!.execute({ request, timeoutMs: 10_000 })),
  }
}

export const append = (name: string, caller: Caller): KvRequest => ({
  caller,
  command: { _tag: 'Append', key: key('log'), value: bytes(`${name} `), prevKv: false },
})

/**
 * Kills the leader while clients of the other two servers write without ids. Gives the numbers of the writes that went
 * wrong.
 */
export const writesThroughKills = (seed: number, kills: number) => {
  const cluster = gatewayCluster(seed)
  const outcomes: ReturnType<typeof cluster.execute>[] = []
  cluster.run(2_000)
  for (let kill = 0; kill < kills; kill++) {
    const { id } = cluster.leader()
    for (let i = 0; i < 6; i++) {
      outcomes.push(cluster.execute(ids.filter((other) => other !== id)[i % 2]!, append(String(outcomes.length), anonymous)))
      cluster.run(Math.floor(cluster.random() * 4))
    }
    cluster.crash(id)
    cluster.run(1_500)
    cluster.restart(id)
    cluster.run(500)
  }
  const log = cluster.leader().store().keys.get(key('log'))
  const done = log === undefined ? [] : text(log.value).trim().split(' ').map(Number)
  const failed = outcomes.flatMap(({ values: [one] }, i) => (one?._tag === 'Replied' && one.result._tag === 'Written' ? [] : [i]))
  return {
    failed,
    twice: done.filter((write, i) => done.indexOf(write) < i),
    lost: [...outcomes.keys()].filter((write) => !done.includes(write) && !failed.includes(write)),
  }
}
