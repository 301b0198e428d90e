import { mkdtemp, rm } from 'node:fs/promises'
import { cpus, tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { createClient } from '../../../streams/kv.js'
import { httpTransport } from '../../../streams/node.js'
import { seeded } from '../../../streams/testing.js'
import { freePortBase, killAll } from '../../e2e/processes.js'
import { Clients, type KvOperation } from './clients.js'
import { flagsOf, type Report, type RunOptions } from './run.js'
import { Servers } from './servers.js'

export interface ShardedRunOptions extends Pick<RunOptions, 'seed' | 'clients' | 'killEveryMs' | 'electionTimeoutMs' | 'state' | 'tell'> {
  readonly shards: number
  readonly minutes: number
  /**
   * The most operations a second, of all clients together. With it the run leaves the cores time to spare, as the
   * election timeouts need it, and no shard may pause for longer than an election.
   */
  readonly rate?: number
  /** As of `rxraft serve`. With its default no snapshot is taken in ten minutes, and so no move sends one. */
  readonly snapshotEntries: number
  /** The data directories stay. */
  readonly keep?: true
}

export interface ShardedReport extends Pick<Report, 'operations' | 'unknown' | 'repeated' | 'rounds' | 'kills' | 'seconds' | 'violations'> {
  /** For how much of the run the cores were busy. */
  readonly busyPercent: number
  /** The longest time in which a shard acknowledged no write, by the beginning of its keys. */
  readonly longestWithoutWriteMs: Readonly<Record<string, number>>
  /** The same for the operations of the clients. It is longer if all of them wait at a machine that is starting. */
  readonly longestPauseMs: Readonly<Record<string, number>>
}

/** The waits after a put that measures pauses, and after the moves of a machine. Both are much of the load. */
const paces = { flatOut: { probeMs: 10, restMs: 0 }, withRate: { probeMs: 50, restMs: 5_000 } }

export const idleMs = (): number => cpus().reduce((sum, { times }, _, all) => sum + times.idle / all.length, 0)

/** The time limit for replicas to be where they should be. */
const settledMs = 120_000

/**
 * Five machines of a sharded store, as real processes. One after another is drained and comes back, or is replaced by a
 * new one. Meanwhile machines are killed, and clients write and read in all shards. Each answer is checked.
 */
export const runSharded = async (options: ShardedRunOptions): Promise<ShardedReport> => {
  const { shards, minutes, seed, tell } = options
  const directory = await mkdtemp(join(tmpdir(), 'rxraft-shards-'))
  const { probeMs, restMs } = options.rate === undefined ? paces.flatOut : paces.withRate
  const [begunAt, idleBeforeMs] = [performance.now(), idleMs()]
  const elapsedMs = (): number => performance.now() - begunAt
  try {
    const boundaries = Array.from({ length: shards - 1 }, (_, i) => `${String.fromCharCode(97 + i)}-`)
    const flags = [...flagsOf(options), '--shards', boundaries.join(), '--snapshot-entries', `${options.snapshotEntries}`]
    const servers = new Servers(directory, await freePortBase(99), () => flags)
    await servers.found(['n1', 'n2', 'n3', 'n4', 'n5'])
    await settled(servers, shards)
    const random = seeded(seed)
    const places = () => ({ all: servers.ids.map((id) => servers.urlOf(id)), leader: null })
    const clients = new Clients({ clients: options.clients, rate: options.rate, random, places, prefixes: ['', ...boundaries] })
    const over = new AbortController()
    const killing = killSome(servers, options, over.signal)
    const probing = ['', ...boundaries].map(
      async (prefix) => [prefix, await longestWithoutWrite(servers, prefix, probeMs, over.signal)] as const,
    )
    let rounds = 0
    let stoppedAt = Infinity
    try {
      for (let last = 5; elapsedMs() < minutes * 60_000; rounds++) {
        last = await (rounds % 2 === 0 ? drainOne(servers, last, random) : replaceOne(servers, last))
        await settled(servers, shards)
        tell(`${clients.history.length} operations, ${rounds + 1} moves of all replicas of a machine, on ${servers.ids.join(' ')}`)
        await pause(restMs)
      }
    } finally {
      clients.stop()
      stoppedAt = performance.now()
      over.abort()
    }
    const kills = await killing
    await clients.end()
    const { history, counts } = clients
    const whileAsked = history.filter((operation) => (operation.return ?? Infinity) < stoppedAt)
    const longestWithoutWriteMs = Object.fromEntries(await Promise.all(probing))
    return {
      operations: history.filter((operation) => operation.return !== null).length,
      unknown: counts.unknown,
      repeated: counts.repeated,
      rounds,
      kills,
      seconds: Math.round(elapsedMs() / 1_000),
      busyPercent: Math.round(100 - (100 * (idleMs() - idleBeforeMs)) / elapsedMs()),
      longestWithoutWriteMs,
      longestPauseMs: Object.fromEntries(['', ...boundaries].map((prefix) => [prefix, longestPauseOf(whileAsked, prefix, boundaries)])),
      violations: [...servers.failures, ...clients.violations(), ...longPauses(longestWithoutWriteMs, options)],
    }
  } finally {
    await killAll()
    if (options.keep) tell(`the data directories are in ${directory}`)
    else await rm(directory, { recursive: true, force: true })
  }
}

/** Clients without a rate overload the cores. Then requests queue up, and no timeout of Raft limits their wait. */
const longPauses = (longestMs: ShardedReport['longestWithoutWriteMs'], { rate, electionTimeoutMs }: ShardedRunOptions): string[] => {
  const limitMs = rate === undefined ? Infinity : Number(electionTimeoutMs.split('-').at(-1))
  const long = Object.entries(longestMs).filter(([, ms]) => ms > limitMs)
  return long.map(([prefix, ms]) => `the shard "${prefix}" took no write for ${ms} ms, and an election timeout is at most ${limitMs}`)
}

/** All replicas leave a machine, and it gets others. `last` is the number of the newest machine. */
const drainOne = async (servers: Servers, last: number, random: () => number): Promise<number> => {
  const { ids } = servers
  const id = ids[Math.floor(random() * ids.length)]!
  await asked(servers, 'drain', id)
  await settled(servers)
  await asked(servers, 'join', id)
  return last
}

/** A new machine takes the place of the oldest one. Gives the number of the new one. */
const replaceOne = async (servers: Servers, last: number): Promise<number> => {
  const [oldest] = servers.ids
  const id = `n${last + 1}`
  await servers.inTurn(() => servers.startEmpty(id))
  await asked(servers, 'join', servers.placeOf(id))
  await settled(servers)
  await asked(servers, 'leave', oldest!)
  await settled(servers)
  await servers.inTurn(() => servers.end(oldest!))
  return last + 1
}

/** A machine that is killed cannot say that it has done it. So this asks until one has, as an operator does. */
export const asked = async (servers: Servers, action: string, what: string): Promise<void> => {
  for (const giveUpAt = performance.now() + settledMs; ;) {
    const { code, stderr } = await servers.ask('shards', action, what)
    // It has left already, if the answer to an earlier try was lost.
    if (code === 0 || (action === 'leave' && stderr.includes(`no machine ${what}`))) return
    if (performance.now() > giveUpAt) throw new Error(`shards ${action} ${what}: ${stderr}`)
    await pause(200)
  }
}

interface Group {
  readonly keys: string
  readonly wanted: ReadonlyArray<string>
  readonly replicas: Readonly<Record<string, string>>
}

const isSettled = ({ keys, wanted, replicas }: Group): boolean =>
  keys === 'Held' && Object.keys(replicas).sort().join() === wanted.join() && wanted.every((id) => replicas[id] === 'Member')

/** Waits until all replicas are where they should be, in so many groups at least. */
export const settled = async (servers: Servers, atLeast = 1): Promise<void> => {
  let groups: ReadonlyArray<Group> = []
  for (const giveUpAt = performance.now() + settledMs; performance.now() < giveUpAt;) {
    const maps = await Promise.all(servers.ids.map((id) => mapAt(servers.urlOf(id))))
    // The newest map counts. A machine that was just started has an older one.
    groups = maps.flatMap((map) => map ?? []).sort((a, b) => b.epoch - a.epoch)[0]?.groups ?? []
    if (groups.length >= atLeast && groups.every(isSettled)) return
    await pause(200)
  }
  throw new Error(`the replicas are not where they should be after ${settledMs} ms: ${JSON.stringify(groups)}`)
}

interface Shards {
  readonly epoch: number
  readonly groups: ReadonlyArray<Group>
}

/** Null if the machine does not know the map yet. */
const mapAt = async (url: string): Promise<Shards | null> => {
  const response = await fetch(`${url}/v1/shards`, { signal: AbortSignal.timeout(5_000) }).catch(() => null)
  const text = await response?.text().catch(() => null)
  return response?.ok === true && typeof text === 'string' ? (JSON.parse(text) as Shards) : null
}

/** Kills one machine after another, until `signal` aborts. Each comes back before the next one is killed. */
export const killSome = async (
  servers: Servers,
  { seed, killEveryMs }: Pick<RunOptions, 'seed' | 'killEveryMs'>,
  signal: AbortSignal,
): Promise<number> => {
  const random = seeded(seed + 1)
  for (let kills = 0; ; kills++) {
    await pause(killEveryMs * (0.5 + random()), null, { signal }).catch(() => undefined)
    if (signal.aborted) return kills
    const { ids } = servers
    const id = ids[Math.floor(random() * ids.length)]!
    await servers.inTurn(() => (servers.ids.includes(id) ? servers.restart([id], 500 * random()) : Promise.resolve()))
    while (!signal.aborted && servers.ids.includes(id) && (await mapAt(servers.urlOf(id))) === null) await pause(100)
  }
}

/** Writes to a shard through `createClient`, one put after another, until `signal` aborts. */
const longestWithoutWrite = async (servers: Servers, prefix: string, everyMs: number, signal: AbortSignal): Promise<number> => {
  const transport = httpTransport()
  let [writtenAt, longest] = [Infinity, 0]
  let newest = 0
  /** After a change of the machines another client gets their addresses. It takes over when it has its sessions. */
  const write = async (number: number): Promise<void> => {
    const { ids } = servers
    const client = createClient({ transport, endpoints: ids.map((id) => servers.urlOf(id)), timeoutMs: settledMs })
    let next: Promise<void> | undefined
    while (!signal.aborted && newest <= number) {
      await client.put(`${prefix}probe`, '')
      longest = Math.max(longest, performance.now() - writtenAt)
      writtenAt = performance.now()
      newest = Math.max(newest, number)
      if (servers.ids.join() !== ids.join()) next ??= write(number + 1)
      await pause(everyMs)
    }
    client.close()
    await next
  }
  await write(0)
  transport.close()
  return Math.round(longest)
}

const longestPauseOf = (history: ReadonlyArray<KvOperation>, prefix: string, boundaries: ReadonlyArray<string>): number => {
  const isIn = (key: string): boolean => (boundaries.find((boundary) => key.startsWith(boundary)) ?? '') === prefix
  const ends = history.flatMap(({ key, return: end }) => (end !== null && isIn(key!) ? [end] : [])).sort((a, b) => a - b)
  return Math.round(ends.reduce((longest, end, i) => Math.max(longest, end - (ends[i - 1] ?? end)), 0))
}
