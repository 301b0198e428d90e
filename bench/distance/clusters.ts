import { type ChildProcess, fork, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { freePorts } from '../../test/e2e/processes.js'
import { inDirectory, memoryFiles } from '../processes.js'
import { end } from '../store/children.js'
import { etcdFlags, type Place } from '../stores.js'

/** Each sync waits for this time. The files are in memory if possible, so the real disk adds nothing. */
export const syncMs = 4

/** Starts one of three servers. */
export type Start = (place: Place) => ChildProcess

export const startStore: Start = ({ n, directory, clientPort, peerPort, peerPorts }) => {
  const peers = peerPorts.map((port, i) => `n${i}=127.0.0.1:${port}`).join()
  const args = [`n${n}`, peers, join(directory, `n${n}`), `127.0.0.1:${peerPort}`, `${clientPort}`, `${syncMs}`]
  return fork(new URL('distantReplica.js', import.meta.url), args)
}

/** strace delays the syncs of etcd, and stops at no other call. With `-D`, the child process is etcd itself. */
export const startEtcd =
  (program: string): Start =>
  (place) => {
    const slowSyncs = ['-D', '-f', '--seccomp-bpf', '--trace=fdatasync', `--inject=fdatasync:delay_exit=${1_000 * syncMs}`]
    return spawn('strace', [...slowSyncs, program, ...etcdFlags(place)], { stdio: 'ignore' })
  }

/** Runs `use` with the client ports of three servers, which reach each other only through a delaying proxy. */
export const atDistance = <A>(start: Start, roundTripMs: number, use: (ports: ReadonlyArray<number>) => Promise<A>): Promise<A> =>
  inDirectory(async (directory) => {
    const all = await freePorts(9)
    const [ports, peerPorts, behindProxy] = [all.slice(0, 3), all.slice(3, 6), all.slice(6)]
    const routes = peerPorts.map((port, n) => `${port}:${behindProxy[n]!}`)
    const children = [
      fork(new URL('delayingProxy.js', import.meta.url), [`${roundTripMs / 2}`, ...routes]),
      ...ports.map((clientPort, n) => start({ n, directory, clientPort, peerPort: behindProxy[n]!, peerPorts })),
    ]
    const failures = children.map(async (child): Promise<never> => {
      await once(child, 'exit')
      throw new Error(`A process has ended by itself. Run it to see why: ${child.spawnargs.join(' ')}`)
    })
    return Promise.race([use(ports), ...failures]).finally(() => end(children))
  }, memoryFiles ?? undefined)
