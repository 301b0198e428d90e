import { execFile, spawn } from 'node:child_process'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { freePorts, killEach, Running } from '../test/e2e/processes.js'
import { askOwn, forkOwn, type Measured } from './askOwn.js'
import { median } from './measure.js'
import type { ClientTask } from './ownClient.js'
import { inDirectory } from './processes.js'
import { pause, served, wholeWithinMs } from './served.js'
import { withEtcd } from './stores.js'

/** The same requests to each place. */
export interface Compared extends Readonly<Record<Place, Measured>> {
  readonly operation: ClientTask['operation']
  readonly clients: number
}

/**
 * etcd and rxraft, asked by etcd's client; rxraft, asked by our own client over HTTP; and a server that only answers,
 * which shows what etcd's client can do.
 */
type Place = (typeof places)[number]

export interface EtcdSpeed {
  /** What `etcd --version` says first. */
  readonly version: string
  readonly rows: ReadonlyArray<Compared>
}

export interface EtcdOptions {
  /** The program. */
  readonly etcd: string
  /** How long each measurement lasts. */
  readonly seconds: number
  /** The requests in flight. */
  readonly clients?: ReadonlyArray<number>
}

const rounds = 3
const places = ['etcd', 'rxraft', 'own', 'answering'] as const
/** A server runs for months. Node compiles what it runs often, anew for another load, and takes seconds for it. */
const warmUp = [
  { operation: 'put', clients: 64, seconds: 15 },
  { operation: 'get', clients: 64, seconds: 5 },
  { operation: 'put', clients: 1, seconds: 8 },
  { operation: 'get', clients: 1, seconds: 4 },
] as const
const source = fileURLToPath(new URL('../bench/etcdClient', import.meta.url))
const run = promisify(execFile)

const endpointsAt = (ports: ReadonlyArray<number>): string => ports.map((port) => `127.0.0.1:${port}`).join()

/** Builds the client in Go, and gives its path. */
export const builtClient = async (directory: string): Promise<string> => {
  const client = join(directory, 'client')
  await run('go', ['build', '-o', client, '.'], { cwd: source })
  return client
}

export const measureAt = async (
  client: string,
  ports: ReadonlyArray<number>,
  { operation, clients, seconds }: ClientTask,
): Promise<Measured> => {
  const args = ['-endpoints', endpointsAt(ports), '-operation', operation, '-clients', `${clients}`, '-seconds', `${seconds}`]
  return JSON.parse((await run(client, args)).stdout) as Measured
}

/**
 * Compares the speed of etcd with that of this store's port for its clients. Both have three processes, with their data
 * on the same disk. A client in Go, with etcd's own library, asks them in turns, and so does our own client. Each
 * figure is the median of three.
 */
export const etcdSpeed = (options: EtcdOptions): Promise<EtcdSpeed> => withEtcd(options.etcd, ({ ports }) => beside(ports, options))

const beside = (theirs: ReadonlyArray<number>, { etcd, seconds, clients: inFlight = [1, 16, 64, 256] }: EtcdOptions): Promise<EtcdSpeed> =>
  inDirectory(async (directory) => {
    const version = (await run(etcd, ['--version'])).stdout.split('\n')[0]!
    const client = await builtClient(directory)
    const [answering, ...ours] = await freePorts(4)
    const children = [new Running(spawn(client, ['-answer', endpointsAt([answering!])], { stdio: 'ignore' }))]
    const ports = { etcd: theirs, rxraft: ours, answering: [answering!] }
    try {
      return await served(
        (n) => ['--etcd-port', `${ours[n]!}`],
        async ({ whole, urls }) => {
          await whole()
          const own = forkOwn(urls.values())
          children.push(own)
          const ask = (place: Place, task: ClientTask): Promise<Measured> =>
            place === 'own' ? askOwn(own, task) : measureAt(client, ports[place], task)
          for (const place of places) {
            await answers(() => ask(place, { operation: 'put', clients: 1, seconds: 0.1 }))
            // A program in Go is compiled already.
            const share = place === 'etcd' || place === 'answering' ? 0.1 : 1
            for (const task of warmUp) await ask(place, { ...task, seconds: share * task.seconds })
          }
          const rows: Compared[] = []
          for (const operation of ['put', 'get'] as const)
            for (const clients of inFlight)
              rows.push({ operation, clients, ...(await inTurns((place) => ask(place, { operation, clients, seconds }))) })
          return { version, rows }
        },
      )
    } finally {
      await killEach(children)
    }
  })

/** Repeats a measurement until it has an answer. */
const answers = async (measure: () => Promise<Measured>): Promise<void> => {
  const untilMs = performance.now() + wholeWithinMs
  for (;;) {
    const why = await measure().then(
      () => null,
      (error: unknown) => error as Error,
    )
    if (why === null) return
    if (performance.now() > untilMs) throw why
    await pause(100)
  }
}

const inTurns = async (measure: (place: Place) => Promise<Measured>): Promise<Readonly<Record<Place, Measured>>> => {
  const all: Record<Place, Measured[]> = { etcd: [], rxraft: [], own: [], answering: [] }
  for (let round = 0; round < rounds; round++) for (const place of places) all[place].push(await measure(place))
  return { etcd: middle(all.etcd), rxraft: middle(all.rxraft), own: middle(all.own), answering: middle(all.answering) }
}

const middle = (all: ReadonlyArray<Measured>): Measured => {
  const of = (name: keyof Measured): number => median(all.map((one) => one[name]))
  return { perSecond: of('perSecond'), medianMs: of('medianMs'), p99Ms: of('p99Ms'), failed: Math.max(...all.map(({ failed }) => failed)) }
}
