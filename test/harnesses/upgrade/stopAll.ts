import { setTimeout as pause } from 'node:timers/promises'
import { inDirectory } from '../../../bench/processes.js'
import { newestVersion, oldestPeerVersion } from '../../../src/raft/state/version.js'
import { newestLogFormat } from '../../../src/values/formats.js'
import { seeded } from '../../../streams/testing.js'
import { freePortBase, killAll } from '../../e2e/processes.js'
import { Clients } from '../cluster/clients.js'
import { ids } from '../cluster/replicas.js'
import { watchPlaces } from '../cluster/run.js'
import { Servers } from '../cluster/servers.js'
import { settled } from '../cluster/sharded.js'
import { type Load, type LoadReport, underLoad } from './rolling.js'
import { follow, newest, operate, prefixes, type UpgradeOptions, versionIn, versionsIn } from './run.js'

/*
 * The upgrade from any release. All its servers are killed while clients write and read. A majority starts with this
 * build, and must serve in the formats of the last release, which the last server might run. Once that server has
 * followed, the cluster must have the newest versions. No acknowledged write may be lost.
 */

interface StopReport extends LoadReport {
  /** The versions of the old cluster, or the format of its log. Null if its build does not tell them. */
  readonly before: string | null
}

export const stopServers = (options: UpgradeOptions): Promise<StopReport> =>
  inDirectory(async (directory) => {
    const { from, to, betweenMs, shards, tell } = options
    const all = shards ? [...ids, 'n4'] : ids
    const flags = ['--election-timeout-ms', options.electionTimeoutMs, ...(shards ? ['--shards', prefixes.join()] : [])]
    // The configurations of the first build have no addresses.
    const peers = (): ReadonlyArray<string> => ['--peers', all.map((id) => servers.placeOf(id)).join()]
    const servers: Servers = new Servers(directory, options.portBase ?? (await freePortBase(4)), () => [...flags, ...peers()], from)
    const keys = ['', ...(shards ? prefixes : [])]
    const over = new AbortController()
    try {
      await servers.found(all)
      await follow(servers, () => true)
      if (shards) await settled(servers, keys.length)
      const places = watchPlaces(servers, over.signal)
      const clients = new Clients({ clients: options.clients, random: seeded(options.seed), places, ...(shards && { prefixes: keys }) })
      const step = async (what: string): Promise<void> => {
        for (const key of keys) await operate(servers, 'put', `${key}step`, what, '--timeout-ms', '30000')
        await pause(betweenMs)
        tell(`${clients.history.length} operations: ${what}.`)
      }
      await pause(betweenMs)
      const before = await versionIn(servers)
      tell(`${clients.history.length} operations with the old build.`)

      await Promise.all(all.map((id) => servers.stop(id)))
      // The first election after the first build needs every server.
      for (const id of before === null ? all : all.slice(0, -1)) await servers.upgrade(id, to)
      if (before !== null) await servers.end(all.at(-1)!)
      await follow(servers, (running) => running.every(({ clusterVersion = 1 }) => clusterVersion >= oldestPeerVersion))
      await step('a majority runs the new build')
      await servers.upgrade(all.at(-1)!, to)
      await follow(servers, (running) => running.every((status) => versionsIn(status) === newest))
      if (shards) await settled(servers, keys.length)
      await step('all run the new build')
      await clients.end()
      const violations = [...servers.failures, ...clients.violations()]
      return { before, operations: clients.history.length, unknown: clients.counts.unknown, violations }
    } finally {
      over.abort()
      await killAll()
    }
  })

/** With `paused`, the old replicas die during the last trial of a migration, which must end once all are back. */
export const stopStores = (options: UpgradeOptions & { readonly paused?: true }): Promise<StopReport> =>
  underLoad('test/harnesses/cluster/replica.mjs', options, async (load) => {
    const { replicas, step } = load
    const { from, paused } = options
    await step('n1 leads with the old build', replicas.lead('n1'))
    const before = `format ${(await replicas.until())[0]!.logFormat}`
    if (paused) {
      for (const id of majority) await replicas.replace(id, from, { version: 2 })
      await replicas.stop('n3', 'SIGTERM', false)
      await replicas.killAtPause(majority, () => replicas.start('n3', from, 2))
    }
    await stopAndStart(load, options, paused ? 2 : 1, ({ logFormat }) => logFormat === newestLogFormat)
    await replicas.until(({ hasTable, formerCode }) => hasTable === (paused ?? false) && (formerCode?.members.length ?? 0) === 0)
    await load.end()
    await load.checkCounts()
    return { before, ...load.report }
  })

export const stopScans = (options: UpgradeOptions): Promise<StopReport> =>
  underLoad('test/harnesses/upgrade/scanReplica.mjs', options, async (load) => {
    await load.step('n1 leads with the old build', load.replicas.lead('n1'))
    const before = `version ${(await load.replicas.until())[0]!.clusterVersion}`
    await stopAndStart(load, options, 1, ({ clusterVersion }) => clusterVersion === oldestPeerVersion)
    await load.replicas.until(({ clusterVersion }) => clusterVersion === newestVersion)
    await load.end()
    await load.checkCounts()
    return { before, ...load.report }
  })

const majority = ['n1', 'n2']

const stopAndStart = async (
  { replicas, step }: Load,
  { to }: UpgradeOptions,
  version: number,
  isRaised: Parameters<Load['replicas']['until']>[0],
): Promise<void> => {
  await Promise.all(ids.map((id) => replicas.stop(id, 'SIGKILL', false)))
  for (const id of majority) replicas.start(id, to, version)
  await replicas.until(isRaised, majority)
  for (const id of majority) replicas.serving.add(id)
  await step('a majority runs the new build', Promise.resolve())
  await step('all run the new build', replicas.replace('n3', to, { version }))
}
