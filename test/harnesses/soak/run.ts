import { fork } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { tell } from '../../../bench/report.js'
import { seeded } from '../../../streams/testing.js'
import { freePorts, killAll, run, Running } from '../../e2e/processes.js'
import { growthOf, mebibytes } from './growth.js'
import { askOnce, send, writeOnce } from './load.js'

export const kinds = ['scan', 'store', 'service', 'shards'] as const
export type Kind = (typeof kinds)[number]

export interface SoakOptions {
  readonly requests: number
  readonly seed: number
  /** A built checkout. */
  readonly build: string
}

interface Replica {
  readonly id: string
  readonly port: number
  readonly running: Running
  readonly heap: number[]
  readonly disk: number[]
}

const rounds = 20
const clients = 18
/** The first requests only write. Each group of shards keeps a few blocks of 512 changes, which must fill first. */
const fillingWrites = 6_000
const heapMiB = 128
const maxGrowth = { heap: 2 << 20, disk: 8 << 20 }
/** A replica drains for five seconds at most. */
const closeMs = 10_000
/** An election may fail some requests. */
const maxFailedPart = 0.02

/**
 * Each process answers a message with the bytes that a collection has left. Compiled code does not count, because the
 * engine goes on optimizing rare paths for minutes.
 */
const meter = `import { getHeapSpaceStatistics } from 'node:v8'
process.on('message', () => {
  gc(), gc()
  const spaces = getHeapSpaceStatistics().filter(({ space_name }) => !/code|trusted/.test(space_name))
  process.send(spaces.reduce((sum, space) => sum + space.space_used_size, process.memoryUsage().arrayBuffers))
}).channel.unref()`
// A limit of only the old space leaves the young one too large for it, and each collection would be a full one.
const execArgv = [`--max-heap-size=${heapMiB}`, '--expose-gc', '--import', `data:text/javascript,${encodeURIComponent(meter)}`]

const startReplicas = async (kind: Kind, build: string, cwd: string): Promise<ReadonlyArray<Replica>> => {
  const ports = await freePorts(6)
  const places = ['n1', 'n2', 'n3'].map((id, i) => ({ id, port: ports[i]!, peer: `${id}=127.0.0.1:${ports[3 + i]}` }))
  const commandOf = async ({ id, port }: (typeof places)[number]): Promise<readonly [string, ...string[]]> => {
    const peers = places.map(({ peer }) => peer).join()
    if (kind === 'scan' || kind === 'store')
      return [fileURLToPath(new URL('replica.js', import.meta.url)), build, kind, id, peers, `${port}`]
    const program = join(build, 'bin/rxraft.js')
    const where = ['--id', id, '--data', id, '--peers', places.map(({ peer, port }) => `${peer}/${port}`).join()]
    await run(['init', ...where], { cwd, program })
    const bounds = ['--snapshot-entries', '200', '--history-revisions', '200']
    return [program, 'serve', ...where, ...bounds, ...(kind === 'shards' ? ['--shards', 'k1,k3'] : [])]
  }
  const commands = await Promise.all(places.map(commandOf))
  return commands.map(([program, ...args], i) => {
    const running = new Running(fork(program, args, { cwd, execArgv, silent: true }))
    return { ...places[i]!, running, heap: [], disk: [] }
  })
}

const untilServing = async ({ id, port }: Replica): Promise<void> => {
  for (let tries = 0; (await send(port, 'PUT', '/v1/kv/k0', '')) === null || (await send(port, 'GET', '/readyz')) === null; tries++)
    if ((await pause(200, tries)) > 300) throw new Error(`${id} has not become ready.`)
}

const measure = async ({ port, running, heap, disk }: Replica): Promise<void> => {
  running.child.send('measure')
  heap.push(((await once(running.child, 'message')) as [number])[0])
  const metrics = (await send(port, 'GET', '/metrics')) ?? ''
  disk.push([...metrics.matchAll(/^rxraft_storage_bytes\S* (\S+)$/gm)].reduce((sum, [, bytes]) => sum + Number(bytes), 0))
}

/** Sends the requests in rounds, and measures after each. Gives the number of those that have failed. */
const work = async (replicas: ReadonlyArray<Replica>, kind: Kind, { requests, seed }: SoakOptions): Promise<number> => {
  const random = seeded(seed)
  let sent = 0
  let failed = 0
  await Promise.all(replicas.map(untilServing))
  for (let round = 1; round <= rounds; round++) {
    const ask = (port: number): Promise<boolean> =>
      sent <= fillingWrites ? writeOnce(port, random) : askOnce(port, kind === 'store', random)
    const client = async (): Promise<void> => {
      while (sent < (requests * round) / rounds) if (!(await ask(replicas[sent++ % 3]!.port))) failed++
    }
    await Promise.all(Array.from({ length: clients }, client))
    await Promise.all(replicas.map(measure))
    if (round % 4 === 0)
      tell(`${kind}: heaps of ${replicas.map(({ heap }) => mebibytes(heap.at(-1)!)).join(', ')} after ${sent} requests, ${failed} failed`)
  }
  return failed
}

const growthIn = (replica: Replica): ReadonlyArray<string> =>
  (['heap', 'disk'] as const).flatMap((figure) => {
    if (replica[figure].at(-1) === 0) return [`${replica.id} reports no ${figure}`]
    const bytes = growthOf(replica[figure])
    return bytes > maxGrowth[figure] ? [`the ${figure} of ${replica.id} has grown by ${mebibytes(bytes)}`] : []
  })

const close = async ({ id, running }: Replica): Promise<ReadonlyArray<string>> => {
  const ran = await Promise.race([running.kill('SIGTERM'), pause(closeMs, null, { ref: false })])
  if (ran === null) return [`${id} has not closed within ${closeMs} ms`]
  return ran.code === 0 ? [] : [`${id} has closed with the exit code ${ran.code}: ${ran.stderr}`]
}

/**
 * Three real replicas with a small heap take probes, scrapes, reads, writes, readers that come and go, and pages. Their
 * logs and histories are short, so neither memory nor disks may grow. Gives a sentence for each violation.
 */
export const soak = async (kind: Kind, options: SoakOptions): Promise<ReadonlyArray<string>> => {
  const directory = await mkdtemp(join(tmpdir(), 'rxraft-soak-'))
  try {
    const replicas = await startReplicas(kind, resolve(options.build), directory)
    const deaths = replicas.map(({ id, running }) => running.exited.then(({ stderr }) => `${id} has died: ${stderr}`))
    const failed = await Promise.race([work(replicas, kind, options), ...deaths])
    if (typeof failed === 'string') return [failed]
    const violations = [
      ...replicas.flatMap(growthIn),
      ...(failed > maxFailedPart * options.requests ? [`${failed} requests have failed`] : []),
    ]
    for (const replica of replicas) violations.push(...(await close(replica)))
    return violations
  } finally {
    await killAll()
    await rm(directory, { recursive: true, force: true })
  }
}
