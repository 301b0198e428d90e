import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { Readable } from 'node:stream'
import { setTimeout as pause } from 'node:timers/promises'
import { lastValueFrom, reduce } from 'rxjs'
import { crc32 } from '../../../src/crc32.js'
import type { Put } from '../../../src/products/kv/command.js'
import { key } from '../../../src/products/service/key.js'
import { type Client, createClient, type HeldLease } from '../../../streams/kv.js'
import { httpTransport } from '../../../streams/node.js'
import { seeded } from '../../../streams/testing.js'
import { freePortBase, killAll } from '../../e2e/processes.js'
import { Clients } from './clients.js'
import { flagsOf, type RunOptions } from './run.js'
import { Servers } from './servers.js'
import { asked, idleMs, killSome, settled } from './sharded.js'

/*
 * Prefixes that have keys become shards of real processes, while clients work: `npm run harness -- cluster --grow` and
 * `--divide`.
 */

export interface DividingRunOptions extends Pick<RunOptions, 'seed' | 'clients' | 'killEveryMs' | 'electionTimeoutMs' | 'state' | 'tell'> {
  /** The keys of each prefix that is divided, beside those that the clients change. */
  readonly keys: number
  /** The most operations a second, of all clients together. */
  readonly rate?: number
}

const timeoutMs = 120_000
const value = new Uint8Array(100).fill(120)

/** Writes to one key, one put after another, and watches it. Each version must come once and in order. */
class Probe {
  readonly violations: string[] = []
  private readonly writtenAt: number[] = []
  private seen = 0
  private isOver = false
  private readonly writing: Promise<void>

  constructor(
    private readonly client: Client,
    private readonly key: string,
  ) {
    this.writing = this.write().catch((error: unknown) => void this.violations.push(`a put of ${key} failed: ${String(error)}`))
  }

  /** The longest time without a write that has ended between two moments. */
  longestPauseMs(from: number, to: number): number {
    const pauses = this.writtenAt.map((at, i) => (at > from && (this.writtenAt[i - 1] ?? to) < to ? at - this.writtenAt[i - 1]! : 0))
    return Math.round(pauses.reduce((longest, ms) => Math.max(longest, ms), 0))
  }

  async end(): Promise<void> {
    this.isOver = true
    await this.writing
    for (let i = 0; i < 100 && this.seen < this.writtenAt.length; i++) await pause(100)
    const { length } = this.writtenAt
    if (this.seen !== length) this.violations.push(`${this.key} was put ${length} times, and its watch ended at version ${this.seen}`)
  }

  private async write(): Promise<void> {
    const { client, key, violations } = this
    const { revision } = await client.range(key)
    client.watch(key, { fromRevision: revision + 1 }).subscribe({
      next: ({ events }) => {
        for (const event of events) {
          const item = event._tag === 'Put' ? event.item : null
          if (item?.version !== this.seen + 1) violations.push(`a watch saw version ${item?.version} of ${key} after ${this.seen}`)
          this.seen = item?.version ?? 0
        }
      },
      error: (error: unknown) => violations.push(`the watch of ${key} failed: ${String(error)}`),
    })
    while (!this.isOver) {
      await client.put(key, '')
      this.writtenAt.push(performance.now())
      await pause(10)
    }
  }
}

/** The number of the keys with a prefix, and a hash of them with their revisions and versions. */
const digestOf = (client: Client, prefix: string): Promise<string> =>
  lastValueFrom(
    client.scan(prefix).pipe(
      reduce(
        ({ keys, hash }, { key, createRevision, modRevision, version }) => ({
          keys: keys + 1,
          hash: crc32(Buffer.from(`${key} ${createRevision} ${modRevision} ${version}`), hash),
        }),
        { keys: 0, hash: 0 },
      ),
    ),
  ).then(({ keys, hash }) => `${keys} keys with the hash ${hash}`)

/** Writes so many keys, in transactions. */
const fill = async (client: Client, prefix: string, keys: number): Promise<void> => {
  let next = 0
  const put = (i: number): Put => ({ _tag: 'Put', key: key(`${prefix}cold/${i}`), value, prevKv: false })
  const write = async (): Promise<void> => {
    while (next < keys) {
      const success = Array.from({ length: Math.min(100, keys - next) }, () => put(next++))
      const outcome = await lastValueFrom(client.execute({ _tag: 'Txn', compares: [], success, failure: [] }))
      if (outcome._tag !== 'Done') throw new Error(`the keys could not be written: ${JSON.stringify(outcome)}`)
    }
  }
  await Promise.all(Array.from({ length: 8 }, write))
}

interface Work {
  readonly servers: Servers
  /** By the beginning of their keys. */
  readonly probes: Readonly<Record<string, Probe>>
}

/**
 * Three servers get keys with some prefixes, and `act` runs while clients work. Then the history must be linearizable,
 * the watches whole, the leases alive, and the other keys as they were.
 */
const underLoad = async <R>(
  options: DividingRunOptions,
  prefixes: ReadonlyArray<string>,
  flags: () => string[],
  act: (work: Work) => Promise<R>,
) => {
  const { keys, rate, seed, tell } = options
  const directory = await mkdtemp(join(tmpdir(), 'rxraft-dividing-'))
  const transport = httpTransport()
  const servers = new Servers(directory, await freePortBase(9), () => [...flagsOf(options), ...flags()])
  const clientOf = (): Client => createClient({ transport, endpoints: servers.ids.map((id) => servers.urlOf(id)), timeoutMs })
  try {
    await servers.found(['n1', 'n2', 'n3'])
    const client = clientOf()
    for (const prefix of prefixes) await fill(client, prefix, keys)
    const lost: string[] = []
    const lease = await new Promise<HeldLease>((next) =>
      client.lease({ ttlMs: 10_000 }).subscribe({
        next,
        error: (error: unknown) => {
          tell('the lease is lost')
          lost.push(`the client has lost its lease: ${String(error)}`)
        },
      }),
    )
    for (const prefix of prefixes) await client.put(`${prefix}cold/leased`, '', { lease: lease.id })
    const digests = (): Promise<string[]> => Promise.all(prefixes.map((prefix) => digestOf(client, `${prefix}cold/`)))
    const before = await digests()
    tell(`${prefixes.join(' and ')} have ${before.join(' and ')}`)

    const [begunAt, idleBeforeMs] = [performance.now(), idleMs()]
    const places = () => ({ all: servers.ids.map((id) => servers.urlOf(id)), leader: null })
    const clients = new Clients({ clients: options.clients, rate, random: seeded(seed), places, prefixes: ['', ...prefixes] })
    const probes = Object.fromEntries(['', ...prefixes].map((prefix) => [prefix, new Probe(clientOf(), `${prefix}probe`)]))
    const report = await act({ servers, probes }).finally(() => clients.stop())
    const elapsedMs = performance.now() - begunAt
    const busyPercent = Math.round(100 - (100 * (idleMs() - idleBeforeMs)) / elapsedMs)
    await Promise.all([clients.end(), ...Object.values(probes).map((probe) => probe.end())])

    const after = await digests()
    const violations = [
      ...servers.failures,
      ...lost,
      ...Object.values(probes).flatMap((probe) => probe.violations),
      ...(after.join() === before.join() ? [] : [`before there were ${before.join(' and ')}, and now ${after.join(' and ')}`]),
      ...clients.violations(),
    ]
    const { unknown, repeated } = clients.counts
    const operations = clients.history.filter((operation) => operation.return !== null).length
    return { operations, unknown, repeated, seconds: Math.round(elapsedMs / 1_000), busyPercent, ...report, violations }
  } finally {
    await killAll()
    await rm(directory, { recursive: true, force: true })
  }
}

/** A store of one group on three machines grows to three shards on five, while machines are killed. */
export const runGrowing = (options: DividingRunOptions) => {
  const { tell } = options
  let flags: string[] = []
  return underLoad(
    options,
    ['a-', 'b-'],
    () => flags,
    async ({ servers, probes }) => {
      const over = new AbortController()
      await pause(3_000)
      flags = ['--shards', 'a-']
      for (const id of servers.ids) await servers.restart([id], 0).then(() => pause(3_000))
      tell('all servers run with --shards')
      const killing = killSome(servers, options, over.signal)
      try {
        await settled(servers, 2)
        tell('a- is a shard')
        for (const id of ['n4', 'n5']) {
          await servers.inTurn(() => servers.startEmpty(id))
          await asked(servers, 'join', servers.placeOf(id))
          tell(`${id} has joined`)
        }
        await asked(servers, 'divide', 'b-')
        await settled(servers, 3)
        tell('b- is a shard')
        await pause(3_000)
      } finally {
        over.abort()
      }
      const pauses = Object.entries(probes).map(([prefix, probe]) => [prefix, probe.longestPauseMs(0, Infinity)] as const)
      return { kills: await killing, longestWithoutWriteMs: Object.fromEntries(pauses) }
    },
  )
}

/** Divides one prefix without faults, and measures the longest pauses of writes in each stage. */
export const runDividing = (options: DividingRunOptions) =>
  underLoad(
    options,
    ['a-'],
    () => ['--shards', 'z-'],
    async ({ servers, probes }) => {
      await settled(servers, 2)
      await pause(2_000)
      const moments = [performance.now()]
      await pause(10_000)
      moments.push(performance.now())
      const { body } = await fetch(`${servers.urlOf('n1')}/v1/shards`, { method: 'POST', body: '{"divide":"a-"}' })
      for await (const line of createInterface({ input: Readable.fromWeb(body!) })) {
        if (line !== '') options.tell(line)
        if (line.includes('"Copying"')) moments[2] ??= performance.now()
        if (line.includes('"Held"')) moments[3] = performance.now()
        if (line.includes('"done"')) moments[4] = performance.now()
      }
      if (moments[4] === undefined) throw new Error('the division has not ended')
      const stages = ['before', 'founding', 'copyAndSwitch', 'deleting'].map((stage, i) => {
        const [from, to] = [moments[i]!, moments[i + 1]!]
        const [prefixPauseMs, othersPauseMs] = ['a-', ''].map((prefix) => probes[prefix]!.longestPauseMs(from, to))
        return [stage, { seconds: Math.round((to - from) / 100) / 10, prefixPauseMs, othersPauseMs }] as const
      })
      return { keys: options.keys, stages: Object.fromEntries(stages) }
    },
  )
