import { distance } from './distance/distance.js'
import { type EtcdOptions, etcdSpeed } from './etcd.js'
import { type Failover, failover, type Fault } from './failover.js'
import { type IdleGroups, idleGroups, usPerWrite } from './groups.js'
import { immer } from './immer.js'
import { jobFailover } from './jobs.js'
import { linearizability } from './linearizability.js'
import { machines } from './machines.js'
import { collectGarbage } from './measure.js'
import { bareSubject, memory } from './memory.js'
import { peers } from './peers.js'
import { durable, http, memoryFiles } from './processes.js'
import { reads } from './reads.js'
import { say, table } from './report.js'
import { scanCost } from './scanCost.js'
import { usPerPut } from './shards.js'
import { simulation } from './simulate.js'
import { emptied, grown, type SizeRow } from './size.js'
import { appendNs, stepNs } from './step.js'
import { killsUnderLoad, steadyLoad } from './steady.js'
import { commandCost } from './cost/cost.js'
import { archiveCosts } from './store/archive.js'
import { crowdSpeed } from './store/crowd.js'
import { dueSpeed } from './store/due.js'
import { largeState } from './store/large.js'
import { countMessages } from './store/messages.js'
import { type ReleaseBenchOptions, releaseSpeed } from './store/release.js'
import { restartSpeed } from './store/restarts.js'
import { roomsSpeed } from './store/rooms.js'
import { type StoreBenchOptions, storeSpeed } from './store/store.js'
import { equalTimeouts, type EtcdFlags, type Servers, type StoreName, titleOf, withServers } from './stores.js'
import { tls } from './tls.js'

/** A benchmark: it prints its figures beside another measurement of the same run, and returns them. */
type Part = (options: PartOptions) => unknown

export interface PartOptions extends EtcdOptions, StoreBenchOptions, ReleaseBenchOptions {
  readonly kills: number
  readonly keys: number
  readonly largestOnly?: true
  readonly stores: ReadonlyArray<StoreName>
}

const inEnglish = (value: number | undefined): string => (value ?? Number.NaN).toLocaleString('en')

export const parts = {
  release: releaseSpeed,
  store: storeSpeed,
  large: largeState,
  cost: commandCost,
  scan: scanCost,
  archive: archiveCosts,
  due: dueSpeed,
  queries: async (options) => ({ ...(await roomsSpeed(options)), ...(await crowdSpeed(options)) }),
  restarts: restartSpeed,
  messages: countMessages,
  distance,
  step: () => {
    const figures = stepNs()
    table('step: one event', figures, 'ns')
    return figures
  },
  append: () => {
    const figures = appendNs([1e3, 1e4, 1e5, 1e6, 1e7])
    table('append: one entry, by the length of the log (one shared command)', figures, 'ns')
    collectGarbage()
    return figures
  },
  immer: async () => {
    const figures = await immer()
    table('immer: one event, with a state that is a copy and with one of immer’s', figures.ns, 'ns')
    table('  three servers in this process, so many commands at a time, commits per second', figures.commits, '/s')
    return figures
  },
  linearizability: () => {
    const figures = linearizability()
    table('linearizability: operations checked per second', figures, '/s')
    return figures
  },
  simulate: () => {
    const figures = simulation()
    table('simulate: five servers, ten operations a second, every check; times real time for a core', figures, '')
    say(`  a simulated second costs as much as ${inEnglish(figures['secondInAppends'])} steps that append, timed in turns with it`)
    return figures
  },
  memory: async () => {
    const figures = await memory({ 1: 40_000, 16: 150_000, 256: 600_000, 4096: 600_000 })
    const subject = await bareSubject()
    table('memory: three servers in this process, commits per second', figures, '/s')
    const ofThat = (subject / (figures['c256'] ?? 1)).toFixed(1)
    say(`  a bare Subject carries one value to three subscribers ${inEnglish(subject)} times a second: c256 is 1/${ofThat} of that`)
    return figures
  },
  reads: async () => {
    const figures = await reads()
    const title = { disk: 'real disks', memory: 'disks in memory' }
    for (const [disks, rates] of Object.entries(figures))
      table(`reads: three servers in this process, ${title[disks as keyof typeof title]}, 64 clients, per second`, rates, '/s')
    return figures
  },
  groups: async () => {
    say('\ngroups: three machines in this process, with TCP; what one does for idle groups')
    const idle: IdleGroups[] = []
    for (const groups of [1, 10, 100]) {
      const one = await idleGroups(groups)
      idle.push(one)
      say(
        `  ${inEnglish(groups).padStart(5)} groups ${inEnglish(one.framesPerSecond).padStart(6)} frames/s ${one.percentOfCore} % of a core`,
      )
    }
    const writes = await usPerWrite([1, 4, 16, 64, 100])
    table('  processor time of a write, by the number of groups that get writes in turn', writes, 'µs')
    return { idle, writes }
  },
  shards: async ({ rounds }) => {
    const puts = await usPerPut([1, 4, 16, 64], rounds)
    table('shards: three processes with disks; processor time of a put, by the number of busy shards', puts.fullLoad, 'µs')
    table('  with one put in flight for each shard, and not 64', puts.allBusy, 'µs')
    table('  with one put in flight, by the number of shards that take turns', puts.inTurn, 'µs')
    table('  with 64 puts in flight, by the number of shards among which they are divided', puts.divided, 'µs')
    return puts
  },
  machines: async () => {
    const figures = await machines()
    say('\nmachines: processes of a fixed size with a sharded store, three for each shard; writes of 256 bytes')
    if (figures === null) say('  left out: it needs root, and control groups that limit the processor time')
    for (const { machines, share, writesPerSecond, p99Ms, failed, elections, leadersPercent, clientsPercent } of figures ?? []) {
      const times = ratio(writesPerSecond, figures![0]!.writesPerSecond)
      say(`  ${machines} with ${share} of a core: ${inEnglish(writesPerSecond)}/s, ${times} times the first; slowest in 100: ${p99Ms} ms`)
      say(`    leaders use ${leadersPercent} % of that, clients ${clientsPercent} % of a core; ${elections} elections, ${failed} failed`)
    }
    return figures
  },
  tls: async () => {
    const figures = await tls()
    say('\ntls: two servers in this process, an AppendEntries and its answer, per second, in turns')
    for (const [name, { plain, tls, ratio }] of Object.entries(figures))
      say(`  ${name.padEnd(22)} ${inEnglish(plain).padStart(9)} without, ${inEnglish(tls).padStart(9)} with: ${ratio} of it`)
    return figures
  },
  durable: () => durableIn(undefined, 'log'),
  durableInMemory: () => (memoryFiles === null ? null : durableIn(memoryFiles, `log in ${memoryFiles}, where a sync waits for no disk,`)),
  http: async () => {
    const { rates, bare } = await http({ 1: 500, 64: 8_000 })
    table('http: the same cluster from a process outside, PUT of 256 bytes per second', rates, '/s')
    table('  the same client against a bare node:http server', bare, '/s')
    return rates
  },
  etcd: async (options) => {
    const figures = await etcdSpeed(options)
    say(`\netcd: ${figures.version}, and this store, three processes each, 256 bytes; answers per second, and the slowest in 100`)
    for (const { operation, clients, etcd, rxraft, own, answering } of figures.rows) {
      const beside = ({ perSecond, p99Ms }: typeof etcd): string =>
        `${inEnglish(perSecond)}/s, ${p99Ms} ms: ${ratio(perSecond, etcd.perSecond)} and ${ratio(p99Ms, etcd.p99Ms)} of it`
      say(`  ${operation}, ${clients} at once: etcd ${inEnglish(etcd.perSecond)}/s, ${etcd.p99Ms} ms`)
      say(`    here, by the same client ${beside(rxraft)}; it can do ${inEnglish(answering.perSecond)}/s`)
      say(`    by our own client over HTTP ${beside(own)}`)
      if (etcd.failed + rxraft.failed + own.failed > 0) say(`    failed: ${etcd.failed}, ${rxraft.failed} and ${own.failed}`)
    }
    return figures
  },
  peers: async () => {
    const figures = await peers({ 1: 20_000, 16: 80_000, 256: 300_000, 4096: 300_000 })
    const title = {
      rxraft: 'rxraft',
      awaited: 'rxraft, with await',
      watched: 'rxraft, with a subscriber of each state$',
      checkedStep: 'rxraft with checkedStep',
      etcd: 'etcd’s library, in one loop',
      hashicorp: 'hashicorp/raft',
    }
    for (const [library, rates] of Object.entries(figures))
      table(`peers: three servers in one process, ${title[library as keyof typeof title]}, commits per second`, rates, '/s')
    return figures
  },
  failover: (options) => failoverAfter('SIGKILL', options),
  silence: (options) => failoverAfter('SIGSTOP', options),
  steady: (options) =>
    withEach(options, async (servers, store) => {
      const load = await steadyLoad(servers, options.minutes)
      say(`\nsteady: ${titleOf(store)}, three processes, 256 puts in flight for ${options.minutes} minutes`)
      say(`  ${inEnglish(load.perSecond)}/s, slowest in 100: ${load.p99Ms} ms; ${load.elections} elections, ${load.failed} failed`)
      return load
    }),
  kills: (options) =>
    withEach(options, async (servers, store) => {
      const counts = await killsUnderLoad(servers, options.kills)
      table(`kills: ${titleOf(store)}, the leader killed ${options.kills} times; the clients of the other two servers`, counts, '')
      return counts
    }),
  jobs: async ({ kills }) => {
    const figures = await jobFailover(kills)
    table(`jobs: the holder among three processes killed ${kills} times; until the next one works`, figures, 'ms')
    return figures
  },
  size: (options) =>
    withEach(options, async (servers, store) => {
      const rows: SizeRow[] = []
      // Ten million keys do not fit into the heap.
      const sizes = [1e5, 1e6, 1e7].filter((size) => size <= Math.min(options.keys, store === 'memory' ? 1e6 : Infinity))
      for (const keys of options.largestOnly ? sizes.slice(-1) : sizes) {
        rows.push(await grown(servers, rows.at(-1)?.keys ?? 0, keys))
        const { putsPerSecond, memoryMiB, firstGetMs, firstPutMs, feedMs } = rows.at(-1)!
        const title = `size: ${titleOf(store)}, three processes, ${inEnglish(keys)} keys with values of 256 bytes`
        table(title, { 'puts at the end': putsPerSecond }, '/s')
        table('  a server', { ...(memoryMiB !== null && { memory: memoryMiB }) }, 'MiB')
        table('  until they serve again', { 'one: a get': firstGetMs, 'all: a put': firstPutMs, 'one with an empty disk': feedMs }, 'ms')
      }
      const { deleteMs, elections } = await emptied(servers)
      say(`  one delete of all keys: ${inEnglish(deleteMs)} ms, ${elections} elections`)
      return { rows, deleteMs, elections }
    }),
} satisfies Readonly<Record<string, Part>>

/** Measures one store after another. */
const withEach = async <A>(
  { stores, etcd }: PartOptions,
  measure: (servers: Servers, store: StoreName) => Promise<A>,
  etcdFlags?: EtcdFlags,
): Promise<Partial<Record<StoreName, A>>> => {
  const figures: Partial<Record<StoreName, A>> = {}
  for (const store of stores) {
    const measured = await withServers(store, etcd, (servers) => measure(servers, store), etcdFlags)
    if (measured === null) say(`\netcd is left out: there is no program ${etcd}. Name one with --etcd.`)
    else figures[store] = measured
  }
  return figures
}

const failoverAfter = (fault: Fault, options: PartOptions): Promise<Partial<Record<StoreName, Failover>>> =>
  withEach(
    options,
    async (servers, store) => {
      const figures = await failover(servers, options.kills, fault)
      const { kills, medianMs, p90Ms, p99Ms, worstMs } = figures
      const title = `failover: ${titleOf(store)}, the leader of three processes gets ${fault} ${kills} times; until the next write`
      table(title, { median: medianMs, 'slowest in 10': p90Ms, 'slowest in 100': p99Ms, worst: worstMs }, 'ms')
      return figures
    },
    equalTimeouts,
  )

const ratio = (one: number, other: number): string => (one / other).toFixed(2)

const durableIn = async (folder: string | undefined, files: string): Promise<Readonly<Record<string, number>>> => {
  const operations = { 1: 1_000, 64: 30_000 }
  const { rates, rawFsync } = await durable(operations, folder, 'createRaft')
  table(`durable: three processes, ${files} and TCP, 256 bytes, commits per second`, rates, '/s')
  const ofThat = ((rates['c1'] ?? 0) / rawFsync).toFixed(2)
  say(`  one append + fdatasync after another, no cluster: ${inEnglish(rawFsync)}/s; c1 is ${ofThat} of that`)
  const opened = await durable(operations, folder, 'openRaft')
  table('  the same with openRaft, which adds autopilot and flight recorder', opened.rates, '/s')
  return { disk: rawFsync, ...rates, ...Object.fromEntries(Object.entries(opened.rates).map(([name, rate]) => [`openRaft ${name}`, rate])) }
}
