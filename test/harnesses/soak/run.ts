import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { seeded } from '../../../streams/testing.js'
import { ask } from '../cluster/http.js'
import { Servers } from '../cluster/servers.js'
import { freePortBase, killAll } from '../../e2e/processes.js'
import { agree, statusOf, until } from '../../e2e/servers.js'
import { growthOf, mebibytes, type Sample, unsettled } from './growth.js'

export interface SoakOptions {
  /** The time from a full history on. */
  readonly minutes: number
  readonly clients: number
  readonly seed: number
  readonly tell: (line: string) => void
}

/** The metrics that must settle (docs/metrics.md). */
const watched = {
  heap: 'nodejs_heap_size_used_bytes',
  disk: 'rxraft_storage_bytes',
} as const
type Watched = keyof typeof watched

export interface Report {
  readonly operations: number
  /** For each server, the growth in bytes a minute; null if the run was too short. */
  readonly growth: Readonly<Record<string, Readonly<Record<Watched, number | null>>>>
  readonly violations: ReadonlyArray<string>
}

const keptRevisions = 100_000
/** By this revision the history is as long as it gets: the leader forgets older ones once a minute. */
const fullAt = 1.2 * keptRevisions
const keys = 5_000
const sampleMs = 2_000

/**
 * Three real servers with a steady load on a fixed number of keys. First the history of the store fills up to its
 * bound. From then on, neither memory nor disks may grow any more.
 */
export const soak = async ({ minutes, clients, seed, tell }: SoakOptions): Promise<Report> => {
  const directory = await mkdtemp(join(tmpdir(), 'rxraft-soak-'))
  const ids = ['n1', 'n2', 'n3']
  const over = new AbortController()
  try {
    const servers = new Servers(directory, await freePortBase(), () => [
      '--snapshot-entries',
      '20000',
      '--history-revisions',
      String(keptRevisions),
    ])
    await servers.found(ids)
    const urls = ids.map((id) => servers.urlOf(id))
    await until(urls, agree)
    const working = Promise.all(Array.from({ length: clients }, (_, client) => work(urls, client, seed, over.signal)))
    const allRun = (): boolean => servers.failures.length === 0
    while (allRun() && ((await statusOf(urls[0]!))?.revision ?? 0) < fullAt) await pause(sampleMs)
    tell(`The history is full. The servers are watched for ${minutes} minutes.`)

    const samples = new Map(ids.map((id) => [id, { heap: [] as Sample[], disk: [] as Sample[] }]))
    const endMs = performance.now() + minutes * 60_000
    while (allRun() && performance.now() < endMs) {
      for (const [id, { heap, disk }] of samples) {
        const text = await metricsOf(servers.urlOf(id))
        if (text === null) continue
        heap.push({ ms: performance.now(), bytes: metric(text, watched.heap) })
        disk.push({ ms: performance.now(), bytes: metric(text, watched.disk) })
        if (heap.length % 30 === 0) tell(`${id}: ${mebibytes(heap.at(-1)!.bytes)} of heap, ${mebibytes(disk.at(-1)!.bytes)} on disk`)
      }
      await pause(sampleMs)
    }
    over.abort()
    const operations = (await working).reduce((sum, done) => sum + done, 0)
    const growth = Object.fromEntries(Array.from(samples, ([id, { heap, disk }]) => [id, { heap: growthOf(heap), disk: growthOf(disk) }]))
    return { operations, growth, violations: [...servers.failures, ...unsettledIn(growth)] }
  } finally {
    over.abort()
    await killAll()
    await rm(directory, { recursive: true, force: true })
  }
}

/** Reads and writes until `signal` aborts, one request at a time. Gives the number of answers. */
const work = async (urls: ReadonlyArray<string>, client: number, seed: number, signal: AbortSignal): Promise<number> => {
  const random = seeded(seed + client)
  const url = urls[client % urls.length]!
  let done = 0
  while (!signal.aborted) {
    const path = `/v1/kv/${Math.floor(random() * keys)}`
    const isRead = random() < 0.5
    const { _tag } = await (isRead ? ask(url, 'GET', path) : ask(url, 'PUT', path, 'x'.repeat(1 + Math.floor(random() * 500))))
    if (_tag === 'Done') done++
    else await pause(20)
  }
  return done
}

/** The metrics of the server at this URL; null if it does not answer. */
const metricsOf = (url: string): Promise<string | null> =>
  fetch(`${url}/metrics`, { signal: AbortSignal.timeout(5_000) })
    .then((response) => response.text())
    .catch(() => null)

/** A sentence for each figure that has not settled. */
const unsettledIn = (growth: Report['growth']): ReadonlyArray<string> =>
  Object.entries(growth).flatMap(([id, figures]) =>
    Object.entries(figures).flatMap(([name, bytes]) => {
      const why = unsettled(bytes)
      return why === null ? [] : [`the ${name} of ${id} ${why}`]
    }),
  )

/** The value of a metric without labels. */
const metric = (text: string, name: string): number => {
  const value = new RegExp(`^${name}(?:{[^}]*})? (\\S+)$`, 'm').exec(text)?.[1]
  if (value === undefined) throw new Error(`/metrics has no ${name}`)
  return Number(value)
}
