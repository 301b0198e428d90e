import { spawn, spawnSync } from 'node:child_process'
import { rm } from 'node:fs/promises'
import { Agent, request } from 'node:http'
import { join } from 'node:path'
import { freePorts, killEach, Running } from '../test/e2e/processes.js'
import { inDirectory } from './processes.js'
import { pause, served, watched } from './served.js'

/** Three processes with etcd's API, each with its own disk. They have the numbers 0 to 2. */
export interface Servers {
  /** Their ports for clients of etcd. */
  readonly ports: ReadonlyArray<number>
  readonly pidOf: (n: number) => number
  readonly kill: (n: number) => Promise<void>
  readonly start: (n: number) => void
  /** Starts a server with an empty disk, as a member again. */
  readonly replaceDisk: (n: number) => Promise<void>
}

/** This store with its keys in either place, and a real etcd. */
export const storeNames = ['memory', 'disk', 'etcd'] as const
export type StoreName = (typeof storeNames)[number]

export const titleOf = (store: StoreName): string => (store === 'etcd' ? 'etcd' : `rxraft --state ${store}`)

/** Runs `use` with such servers. `etcd` is the program; null if that is needed, and is not there. */
export const withServers = async <A>(
  store: StoreName,
  etcd: string,
  use: (servers: Servers) => Promise<A>,
  flags?: EtcdFlags,
): Promise<A | null> => {
  if (store === 'etcd') return spawnSync(etcd, ['--version']).status === 0 ? withEtcd(etcd, use, flags) : null
  const ports = await freePorts(3)
  const on =
    <B>(act: (id: string) => B) =>
    (n: number): B =>
      act(`n${n + 1}`)
  return served(
    (n) => ['--etcd-port', `${ports[n]!}`, '--state', store],
    ({ pidOf, kill, start, replaceDisk }) =>
      use({ ports, pidOf: on(pidOf), kill: on(kill), start: on(start), replaceDisk: on(replaceDisk) }),
  )
}

/** Where the nth of three servers keeps its data and listens. */
export interface Place {
  readonly n: number
  readonly directory: string
  readonly clientPort: number
  readonly peerPort: number
  /** The ports at which the three servers call each other. They may belong to a proxy. */
  readonly peerPorts: ReadonlyArray<number>
}

/** Flags of etcd, by their names. */
export type EtcdFlags = Readonly<Record<string, string | number>>

/**
 * etcd counts its election timeout in ticks of one heartbeat, and the first tick may come at once. So ticks of 60 ms
 * and a timeout of 300 ms really give 240 to 540 ms. These flags give 300 to 605 ms, beside our 300 to 600 ms. Only the
 * benchmarks of failover use them, because the many heartbeats take processor time.
 */
export const equalTimeouts: EtcdFlags = { 'heartbeat-interval': 5, 'election-timeout': 305 }

const urlAt = (port: number): string => `http://127.0.0.1:${port}`

/** The command line of etcd. Its default timeouts here are close to ours, with the five heartbeats that it demands. */
export const etcdFlags = ({ n, directory, clientPort, peerPort, peerPorts }: Place, more: EtcdFlags = {}): ReadonlyArray<string> =>
  Object.entries({
    name: `e${n}`,
    'data-dir': join(directory, `e${n}`),
    'listen-client-urls': urlAt(clientPort),
    'advertise-client-urls': urlAt(clientPort),
    'listen-peer-urls': urlAt(peerPort),
    'initial-advertise-peer-urls': urlAt(peerPorts[n]!),
    'initial-cluster': peerPorts.map((port, i) => `e${i}=${urlAt(port)}`).join(),
    'strict-reconfig-check': false,
    'quota-backend-bytes': 2 ** 34,
    'heartbeat-interval': 60,
    'election-timeout': 300,
    ...more,
  }).map(([name, value]) => `--${name}=${value}`)

/** Runs `use` with three processes of etcd. */
export const withEtcd = <A>(program: string, use: (servers: Servers) => Promise<A>, flags?: EtcdFlags): Promise<A> =>
  inDirectory(async (directory) => {
    const all = await freePorts(6)
    const [ports, peerPorts] = [all.slice(0, 3), all.slice(3)]
    const running: Running[] = []
    const start = (n: number, state = 'new'): void => {
      const place = { n, directory, clientPort: ports[n]!, peerPort: peerPorts[n]!, peerPorts }
      const args = etcdFlags(place, { ...flags, 'initial-cluster-state': state })
      running[n] = watched(`e${n}`, new Running(spawn(program, args, { stdio: 'ignore' })))
    }
    const kill = (n: number): Promise<void> => killEach([running[n]!])
    const replaceDisk = async (n: number): Promise<void> => {
      const other = ports[(n + 1) % 3]!
      const { header } = await statusAt(ports[n]!)
      await kill(n)
      await rm(join(directory, `e${n}`), { recursive: true })
      await answerTo(other, 'cluster/member/remove', { ID: header.member_id })
      await answerTo(other, 'cluster/member/add', { peerURLs: [urlAt(peerPorts[n]!)] })
      // The new server compares its list of members with that of any other one.
      await answerTo(ports[(n + 2) % 3]!, 'kv/range', { key: 'AA==' })
      start(n, 'existing')
    }
    for (const n of ports.keys()) start(n)
    return use({ ports, pidOf: (n) => running[n]!.child.pid!, kill, start, replaceDisk }).finally(() => killEach(running))
  })

const agent = new Agent({ keepAlive: true })

/** Calls a method of etcd's API as JSON. Gives the answer; null if the call has failed. */
export const post = (port: number, method: string, body: object, timeout = 10_000): Promise<string | null> =>
  new Promise((resolve) => {
    const asked = request({ host: '127.0.0.1', port, agent, path: `/v3/${method}`, method: 'POST', timeout }, (answer) => {
      let text = ''
      answer.on('data', (chunk: Buffer) => (text += chunk.toString()))
      answer.on('close', () => resolve(answer.complete && answer.statusCode === 200 ? text : null))
    })
    asked.on('timeout', () => asked.destroy()).on('error', () => resolve(null))
    asked.end(JSON.stringify(body))
  })

const timeoutMs = 1_800_000

/** Repeats a call until it has an answer that `fits`. */
export const answerTo = async (port: number, method: string, body: object, fits = (_: string): boolean => true): Promise<string> => {
  for (const untilMs = performance.now() + timeoutMs; performance.now() < untilMs;) {
    const answer = await post(port, method, body)
    if (answer !== null && fits(answer)) return answer
    await pause(10)
  }
  throw new Error(`the server at port ${port} does not answer ${method}`)
}

interface Status {
  readonly header: { readonly member_id: string }
  readonly leader?: string
  readonly raftTerm: string
}

export const statusAt = async (port: number): Promise<Status> => JSON.parse(await answerTo(port, 'maintenance/status', {})) as Status

/** Waits until all servers answer a linearizable read, and gives the number of the leader. */
export const leaderAmong = async ({ ports }: Pick<Servers, 'ports'>): Promise<number> => {
  for (;;) {
    await Promise.all(ports.map((port) => answerTo(port, 'kv/range', { key: 'AA==' })))
    const n = (await Promise.all(ports.map(statusAt))).findIndex(({ header, leader }) => header.member_id === leader)
    if (n >= 0) return n
  }
}
