import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { seeded } from '../../../streams/testing.js'
import { freePortBase, killAll } from '../../e2e/processes.js'
import { Clients, type Places } from './clients.js'
import { EtcdPorts, etcdDistance } from './etcd/ports.js'
import { overEtcd } from './etcd/protocol.js'
import { Witnesses } from './etcd/witnesses.js'
import { overHttp } from './http.js'
import { statusOf } from '../../e2e/servers.js'
import { changeTo } from './members.js'
import { Servers } from './servers.js'

export interface RunOptions {
  readonly seed: number
  /** The run ends after the first round of changes that reaches this number of operations. */
  readonly operations: number
  readonly clients: number
  /** How many of the five servers are replaced in each round. */
  readonly replaced: number
  /** The mean time between two kills, or more. */
  readonly killEveryMs: number
  /** As `rxraft serve` takes it. Servers that wait long for the processor need longer timeouts than the default. */
  readonly electionTimeoutMs: string
  /** Where the servers keep their keys, as `rxraft serve` takes it. */
  readonly state?: 'memory' | 'disk'
  /** What the clients speak. With `etcd`, there are also watches and locks. */
  readonly protocol: 'http' | 'etcd'
  readonly tell: (line: string) => void
}

export interface Report {
  readonly operations: number
  /** The reads among them that went to a follower, as far as the client knew. */
  readonly throughFollowers: number
  /** Writes without a known outcome. */
  readonly unknown: number
  readonly repeated: number
  readonly rounds: number
  readonly kills: number
  readonly seconds: number
  /** With `etcd` only: the events that each watch told, and how often the lock was held. */
  readonly events?: number
  readonly locks?: number
  /** A sentence for each thing that is wrong. */
  readonly violations: ReadonlyArray<string>
}

/** The time limit for one change of members, with all the kills. */
const changeMs = 300_000

/**
 * Runs a cluster of real processes. It grows from three servers to five, replaces them one at a time, and shrinks to
 * three, again and again. Meanwhile servers are killed, and clients write and read. Each answer is checked.
 */
export const runCluster = async (options: RunOptions): Promise<Report> => {
  const directory = await mkdtemp(join(tmpdir(), 'rxraft-cluster-'))
  const begunAt = performance.now()
  try {
    const portBase = await freePortBase(99)
    const isEtcd = options.protocol === 'etcd'
    const servers = new Servers(directory, portBase, (id) => [
      ...flagsOf(options),
      ...(isEtcd ? ['--etcd-port', String(portBase + Number(id.slice(1)) + etcdDistance)] : []),
    ])
    await servers.found(['n1', 'n2', 'n3'])
    const over = new AbortController()
    const places = watchPlaces(servers, over.signal)
    const ports = new EtcdPorts()
    const protocol = isEtcd ? overEtcd(ports) : overHttp
    const clients = new Clients({ clients: options.clients, random: seeded(options.seed), places, protocol })
    const witnesses = isEtcd ? new Witnesses(ports, places, seeded(options.seed + 2)) : null
    const killing = killSome(servers, options, over.signal)
    const tell = (line: string): void => options.tell(`${clients.history.length} operations. ${line}`)
    let rounds = 0
    try {
      for (let last = 3; clients.history.length < options.operations; rounds++) last = await changeAll(servers, last, { ...options, tell })
    } finally {
      clients.stop()
      over.abort()
    }
    const kills = await killing
    await clients.end()
    const { violations: seen = [], ...witnessed } = (await witnesses?.end()) ?? {}
    ports.close()
    const { history, counts } = clients
    const violations = [...servers.failures, ...seen, ...clients.violations()]
    const operations = history.filter((operation) => operation.return !== null).length
    return { ...counts, ...witnessed, operations, rounds, kills, seconds: Math.round((performance.now() - begunAt) / 1_000), violations }
  } finally {
    await killAll()
    await rm(directory, { recursive: true, force: true })
  }
}

/** What all servers are started with. */
export const flagsOf = ({
  electionTimeoutMs,
  state = 'memory',
}: Pick<RunOptions, 'electionTimeoutMs' | 'state'>): ReadonlyArray<string> => ['--election-timeout-ms', electionTimeoutMs, '--state', state]

/** One round of changes. `last` is the number of the newest server. Gives the number of the newest one afterwards. */
const changeAll = async (servers: Servers, last: number, { replaced, tell }: RunOptions): Promise<number> => {
  const change = async (...ids: ReadonlyArray<string>): Promise<void> => {
    await changeTo(servers, ids, changeMs, tell)
    tell(`members: ${ids.join(' ')}`)
  }
  const join = async (): Promise<string> => {
    const id = `n${++last}`
    await servers.inTurn(() => servers.startEmpty(id))
    return id
  }
  let ids = [...servers.ids, await join(), await join()]
  await change(...ids)
  for (const [i, id] of ids.slice(0, replaced).entries()) {
    // In turns: an empty disk under the same name, and another machine under a new name.
    if (i % 2 === 0) await servers.inTurn(() => servers.startEmpty(id))
    else {
      ids = [...ids.filter((other) => other !== id), await join()]
      await servers.inTurn(() => servers.end(id))
    }
    await change(...ids)
  }
  const [first, second, ...rest] = ids
  await change(...rest)
  for (const id of [first!, second!]) await servers.inTurn(() => servers.end(id))
  return last
}

/**
 * Kills servers until `signal` aborts, mostly one, and sometimes all at once. The next kill waits until these follow a
 * leader again, so a slow machine has fewer kills. Gives the number of kills.
 */
const killSome = async (servers: Servers, { seed, killEveryMs }: RunOptions, signal: AbortSignal): Promise<number> => {
  const random = seeded(seed + 1)
  let killed: ReadonlyArray<string> = []
  let kills = 0
  for (;;) {
    await pause(killEveryMs * (0.5 + random()), null, { signal }).catch(() => undefined)
    if (signal.aborted) return kills
    const statuses = await Promise.all(killed.filter((id) => servers.ids.includes(id)).map((id) => statusOf(servers.urlOf(id))))
    if (statuses.some((status) => status === null || status.leader === null)) continue
    await servers.inTurn(() => {
      const { ids } = servers
      killed = random() < 0.1 ? ids : [ids[Math.floor(random() * ids.length)]!]
      kills += killed.length
      return servers.restart(killed, 500 * random())
    })
  }
}

/** Asks the servers for the leader, again and again. */
export const watchPlaces = (servers: Servers, signal: AbortSignal): (() => Places) => {
  let leader: string | null = null
  const look = async (): Promise<void> => {
    while (!signal.aborted) {
      const { ids } = servers
      const statuses = await Promise.all(ids.map((id) => statusOf(servers.urlOf(id))))
      const leads = ids.find((_, i) => statuses[i]?.role === 'Leader')
      leader = leads === undefined ? null : servers.urlOf(leads)
      await pause(100)
    }
  }
  void look()
  return () => ({ all: servers.ids.map((id) => servers.urlOf(id)), leader })
}
