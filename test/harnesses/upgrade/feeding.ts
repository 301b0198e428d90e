import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { firstValueFrom, from, timeout } from 'rxjs'
import { inDirectory } from '../../../bench/processes.js'
import { layoutOf } from '../../../src/products/kv/image.js'
import { imagesFromBytes } from '../../../streams/products/kv/server/images.js'
import { Servers } from '../cluster/servers.js'
import { settled } from '../cluster/sharded.js'
import { freePortBase, killAll } from '../../e2e/processes.js'
import { backMs, follow, type UpgradeOptions } from './run.js'

export interface FeedingOptions extends Pick<UpgradeOptions, 'from' | 'to' | 'electionTimeoutMs' | 'shards' | 'portBase' | 'tell'> {
  readonly state: 'memory' | 'disk'
}

export interface FeedingReport {
  /** Which build fed which, and in which form. */
  readonly feeds: ReadonlyArray<string>
  /** A sentence for each thing that is wrong. */
  readonly violations: ReadonlyArray<string>
}

/** One of the two other servers leads while a server is down. */
const rounds = [
  { id: 'n1', build: 'to', what: 'the old build feeds the new one' },
  { id: 'n2', build: 'to', what: 'either build feeds the new one' },
  { id: 'n3', build: 'from', what: 'the new build feeds the old one' },
  { id: 'n3', build: 'to', what: 'the new build feeds the last server' },
  { id: 'n1', build: 'to', what: 'all run the new build' },
] as const

const prefix = 'a-'
const snapshotEntries = 25
/** A store on disk keeps twice `snapshotEntries` in its log. */
const keysPerRound = 3 * snapshotEntries
const valueOf = (key: string): string => key.padEnd(imagesFromBytes / 32, key)

/**
 * Replaces real servers of the last release by this build. Each misses so much that it needs a snapshot, of a store
 * that is large enough for an image. It must get an image, and have every value after a restart.
 */
export const runFeeding = (options: FeedingOptions): Promise<FeedingReport> =>
  inDirectory((directory) => feedAll(directory, options).finally(killAll))

const feedAll = async (directory: string, options: FeedingOptions): Promise<FeedingReport> => {
  const { state, shards, electionTimeoutMs, tell } = options
  const flags = ['--election-timeout-ms', electionTimeoutMs, '--state', state, ...(shards ? ['--shards', prefix] : [])]
  /** This server takes no snapshot of its own, so its directory shows the one that it got. */
  let fed: string | null = null
  const flagsOf = (id: string): ReadonlyArray<string> => (id === fed ? flags : [...flags, '--snapshot-entries', `${snapshotEntries}`])
  const servers = new Servers(directory, options.portBase ?? (await freePortBase(3)), flagsOf, options.from)
  await servers.found(['n1', 'n2', 'n3'])
  if (shards) await settled(servers, 2)
  const keys: string[] = []
  const feeds: string[] = []
  for (const { id, build, what } of rounds) {
    await follow(servers, () => true)
    const missed = Array.from({ length: keysPerRound }, (_, i) => `${prefix}${keys.length + i}`)
    keys.push(...missed)
    fed = id
    await servers.upgrade(id, options[build], () => putAll(servers.urlOf(servers.ids.find((other) => other !== id)!), missed))
    await firstValueFrom(from(servers.says(id, /was sent a snapshot/)).pipe(timeout(backMs)))
    await answerOf(`${servers.urlOf(id)}/v1/kv/${keys.at(-1)!}?consistency=stale`)
    const form = await formIn(join(directory, id))
    fed = null
    await servers.restart([id], 0)
    for (const key of keys.toReversed())
      if ((await answerOf(`${servers.urlOf(id)}/v1/kv/${key}?consistency=stale`)) !== valueOf(key))
        servers.failures.push(`${what}: ${id} has another value of ${key}`)
    const expected = { memory: 'blocks', disk: 'pages' }[state]
    if (!form.startsWith(expected)) servers.failures.push(`${what}: ${id} has the form "${form}", and not "${expected}"`)
    feeds.push(`${what}: ${form}`)
    tell(`${id} has all ${keys.length} keys; ${feeds.at(-1)!}.`)
  }
  return { feeds, violations: [...servers.failures] }
}

/** A leader keeps its log for a follower until that has missed some heartbeats. */
const silenceMs = 1_500

const putAll = async (url: string, keys: ReadonlyArray<string>): Promise<void> => {
  for (const key of keys) await answerOf(`${url}/v1/kv/${key}`, { method: 'PUT', body: valueOf(key) })
  await pause(silenceMs)
}

/** Repeats a request until it succeeds. */
const answerOf = async (url: string, request: RequestInit = {}): Promise<string> => {
  for (const signal = AbortSignal.timeout(backMs); !signal.aborted;) {
    const response = await fetch(url, { ...request, signal }).catch(() => null)
    const text = await response?.text()
    if (response?.ok === true) return text!
    await pause(100)
  }
  throw new Error(`${url} has not succeeded within ${backMs} ms`)
}

/** The form of the largest snapshot in a data directory, which is the newest one of the keys. */
const formIn = async (directory: string): Promise<string> => {
  const names = (await readdir(directory, { recursive: true })).filter((name) => name.endsWith('.snapshot'))
  const files = await Promise.all(names.map((name) => readFile(join(directory, name)).catch(() => Buffer.of())))
  const [largest] = files.filter(({ length }) => length >= imagesFromBytes).sort((a, b) => b.length - a.length)
  return largest === undefined ? 'none' : (layoutOf(largest.subarray(largest.indexOf('RXKV'))) ?? 'portable')
}
