import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { commandVersion } from '../../../src/products/kv/versions.js'
import { newestVersion } from '../../../src/raft/state/version.js'
import { seeded } from '../../../streams/testing.js'
import { Clients } from '../cluster/clients.js'
import { watchPlaces } from '../cluster/run.js'
import { Servers } from '../cluster/servers.js'
import { settled } from '../cluster/sharded.js'
import { freePortBase, killAll } from '../../e2e/processes.js'
import { type Status, statusOf } from '../../e2e/servers.js'

export interface UpgradeOptions {
  /** The command of the old build, and that of the new one. */
  readonly from: string
  readonly to: string
  readonly clients: number
  readonly seed: number
  /** The time from one replacement to the next. */
  readonly betweenMs: number
  readonly electionTimeoutMs: string
  /** The store has shards and a fourth machine. Each second one is drained before its replacement, and joins again. */
  readonly shards?: true
  /** Default: any free one. */
  readonly portBase?: number
  readonly tell: (line: string) => void
}

export interface UpgradeReport {
  readonly operations: number
  readonly throughFollowers: number
  /** Writes without a known outcome. */
  readonly unknown: number
  /** The versions before each replacement and after the last one. */
  readonly versions: ReadonlyArray<string | null>
  readonly seconds: number
  /** A sentence for each thing that is wrong. */
  readonly violations: ReadonlyArray<string>
}

export const prefixes = ['a-', 'b-']
/** The cluster version, and the version of the store's commands. */
export const newest = `${newestVersion}/${commandVersion}`
export const versionsIn = ({ clusterVersion, stateMachineVersion }: Status): string => `${clusterVersion}/${stateMachineVersion}`
/** The time limit for a server that comes back, and for the version that rises. */
export const backMs = 60_000

/**
 * Replaces real servers by another build, one after another, while HTTP clients write and read. Each answer is
 * checked. The versions must rise after the last replacement, and not before.
 */
export const runUpgrade = async (options: UpgradeOptions): Promise<UpgradeReport> => {
  const { from, to, betweenMs, seed, shards, tell } = options
  const directory = await mkdtemp(join(tmpdir(), 'rxraft-cluster-'))
  const begunAt = performance.now()
  const over = new AbortController()
  try {
    const ids = shards ? ['n1', 'n2', 'n3', 'n4'] : ['n1', 'n2', 'n3']
    const flags = ['--election-timeout-ms', options.electionTimeoutMs, ...(shards ? ['--shards', prefixes.join()] : [])]
    const servers = new Servers(directory, options.portBase ?? (await freePortBase(4)), () => flags, from)
    await servers.found(ids)
    await follow(servers, () => true)
    if (shards) await settled(servers, prefixes.length + 1)
    const places = watchPlaces(servers, over.signal)
    const clients = new Clients({ clients: options.clients, random: seeded(seed), places, ...(shards && { prefixes: ['', ...prefixes] }) })
    const versions: (string | null)[] = []
    for (const id of ids) {
      await pause(betweenMs)
      versions.push(await versionIn(servers))
      const isDrained = shards === true && ids.indexOf(id) % 2 === 1
      if (isDrained) await operate(servers, 'shards', 'drain', id)
      await servers.upgrade(id, to)
      await follow(servers, () => true)
      if (isDrained) await operate(servers, 'shards', 'join', id)
      if (shards) await settled(servers).then(() => operate(servers, 'status'))
      tell(`${clients.history.length} operations. ${id} runs the new build.`)
    }
    await follow(servers, (all) => all.every((status) => versionsIn(status) === newest))
    versions.push(await versionIn(servers))
    tell(`The cluster has the versions ${newest}.`)
    if (shards) await operate(servers, 'shards', 'divide', '1')
    await pause(betweenMs)
    await clients.end()
    const violations = [...servers.failures, ...clients.violations()]
    // Where the old build knows the same versions, there is nothing to raise.
    // With shards, each group rises when its own machines are replaced.
    const isEarly = shards !== true && versions[0] !== newest && versions.slice(1, -1).includes(newest)
    if (isEarly) violations.push('the versions rose before the last old server was replaced')
    const { throughFollowers, unknown } = clients.counts
    const seconds = Math.round((performance.now() - begunAt) / 1_000)
    return { operations: clients.history.length, throughFollowers, unknown, versions, seconds, violations }
  } finally {
    over.abort()
    await killAll()
    await rm(directory, { recursive: true, force: true })
  }
}

export const operate = async (servers: Servers, ...args: ReadonlyArray<string>): Promise<void> => {
  const { code, stderr, stdout } = await servers.ask(...args)
  if (code !== 0) servers.failures.push(`rxraft ${args.join(' ')}: ${stderr}${stdout}`)
}

/** Waits until all servers answer, know a leader, and are as wanted. */
export const follow = async (servers: Servers, stand: (all: ReadonlyArray<Status>) => boolean): Promise<void> => {
  const giveUpAt = performance.now() + backMs
  while (performance.now() < giveUpAt) {
    const all = (await statuses(servers)).filter((status) => status !== null)
    if (all.length === servers.ids.length && all.every(({ leader }) => leader !== null) && stand(all)) return
    await pause(100)
  }
  throw new Error(`the servers are not ready after ${backMs} ms: ${servers.failures.join('; ') || JSON.stringify(await statuses(servers))}`)
}

const statuses = (servers: Servers): Promise<ReadonlyArray<Status | null>> =>
  Promise.all(servers.ids.map((id) => statusOf(servers.urlOf(id))))

/** The highest versions that a server tells. */
export const versionIn = async (servers: Servers): Promise<string | null> => {
  const told = (await statuses(servers)).flatMap((status) => (status?.clusterVersion === undefined ? [] : [versionsIn(status)]))
  return told.sort().at(-1) ?? null
}
