import { askOwn, forkOwn, type OwnMeasured } from './askOwn.js'
import { tell } from './report.js'
import { served } from './served.js'
import { settledShards, sumsAt } from './shards.js'
import { type Limit, withLimits } from './share.js'
import { electionsBetween } from './elections.js'

/** What a sharded store does on so many machines of a fixed size. */
export interface MachinesRow {
  readonly machines: number
  readonly shards: number
  /** The share of a core that each machine has. */
  readonly share: number
  readonly writesPerSecond: number
  readonly p99Ms: number
  readonly failed: number
  /** Elections in the shards during the measurement. */
  readonly elections: number
  /** What the leaders used of their shares, in percent. */
  readonly leadersPercent: number
  /** What the process with all clients used, in percent of a core. */
  readonly clientsPercent: number
}

const share = 0.15
/** The writes in flight for each shard. */
const inFlight = 64
const seconds = 10
/** Node compiles what runs often, and needs more than a share for it. So the limits come after so many writes. */
const warmUpWrites = 20_000
/** The first seconds with a limit are not measured. */
const settleSeconds = 2

/** A server that has used its share answers late. So its followers have to be patient. */
const patient = ['--heartbeat-ms', '500', '--election-timeout-ms', '3000-6000']

/** One to three shards, each on three machines of its own. The control: one shard on machines of twice the size. */
export const machines = (): Promise<ReadonlyArray<MachinesRow> | null> =>
  withLimits(async (limit) => [
    ...(await measured(limit, 1, [share, 2 * share])),
    ...(await measured(limit, 2, [share])),
    ...(await measured(limit, 3, [share])),
  ])

/** A row for each size of the machines. All keys begin with a prefix of a shard, so group 0 is idle. */
const measured = (limit: Limit, shards: number, shares: ReadonlyArray<number>): Promise<ReadonlyArray<MachinesRow>> => {
  const prefixes = Array.from({ length: shards }, (_, i) => `/${i}/`)
  return served(
    () => [...patient, '--shards', prefixes.join()],
    async ({ urls, pidOf }) => {
      await leadersIn(urls, prefixes)
      const clients = forkOwn(urls.values())
      const put = (seconds: number): Promise<OwnMeasured> =>
        askOwn(clients, { operation: 'put', clients: inFlight * shards, seconds, prefixes })
      try {
        for (let written = 0; written < warmUpWrites * shards;) written += (await put(1)).perSecond
        const rows: MachinesRow[] = []
        for (const share of shares) {
          for (const id of urls.keys()) await limit(pidOf(id), share)
          await put(settleSeconds)
          const metrics = await leadersIn(urls, prefixes)
          const before = await look(metrics)
          const { perSecond: writesPerSecond, p99Ms, failed, percentOfCore: clientsPercent } = await put(seconds)
          const after = await look(metrics)
          const usable = ((after.atMs - before.atMs) / 1_000) * share * shards
          tell(`${urls.size} machines with ${share} of a core: ${writesPerSecond} writes a second`)
          rows.push({
            machines: urls.size,
            shards,
            share,
            writesPerSecond,
            p99Ms,
            failed,
            elections: electionsBetween(before.terms, after.terms),
            leadersPercent: Math.round((100 * (after.cpuSeconds - before.cpuSeconds)) / usable),
            clientsPercent,
          })
        }
        return rows
      } finally {
        await clients.kill('SIGKILL')
      }
    },
    3 * shards,
  )
}

/** Waits until each shard has three machines of its own. Gives the metrics of their leaders. */
const leadersIn = async (urls: ReadonlyMap<string, string>, prefixes: ReadonlyArray<string>): Promise<ReadonlyArray<string>> => {
  const shards = await settledShards(urls, prefixes)
  return shards.map(({ group, leader }) => `${urls.get(leader)!}/groups/${group}/metrics`)
}

/** The sum of the terms, which rises with each election, and of the processor time. */
const look = async (metrics: ReadonlyArray<string>): Promise<Readonly<Record<'terms' | 'cpuSeconds' | 'atMs', number>>> => {
  const sum = await sumsAt(metrics)
  return { terms: sum('rxraft_term'), cpuSeconds: sum('process_cpu_seconds_total'), atMs: performance.now() }
}
