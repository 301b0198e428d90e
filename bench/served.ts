import { readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { freePorts, killEach, run, type Running, start } from '../test/e2e/processes.js'
import { inDirectory } from './processes.js'
import { tell } from './report.js'

/** The time after which a request without an answer is given up. */
export const requestTimeoutMs = 2_000
/** The time limit for the cluster to be whole. Beyond it the measurement fails. */
export const wholeWithinMs = 60_000

export const pause = promisify(setTimeout)

interface Status {
  readonly id: string
  readonly role: string
  readonly term: number
  readonly leader: string | null
  readonly lastApplied: number
}

const statusOf = async (url: string): Promise<Status | null> => {
  try {
    return (await (await fetch(`${url}/v1/status`, { signal: AbortSignal.timeout(requestTimeoutMs) })).json()) as Status
  } catch {
    return null
  }
}

/** Gives the process back. If it ends by itself, the benchmark says so: it would wait for that server in silence. */
export const watched = (name: string, running: Running): Running => {
  void running.exited.then(({ code, stderr }) => {
    if (code !== null) tell(`${name} has ended by itself, with the code ${code}: ${running.child.spawnargs.join(' ')}\n${stderr}`)
  })
  return running
}

/** Processes of `rxraft serve`. */
export interface Served {
  /** Where the servers answer HTTP, by their ids. */
  readonly urls: ReadonlyMap<string, string>
  /** Waits until all servers follow one leader and have nearly everything that it has applied. Gives the leader. */
  readonly whole: () => Promise<string>
  readonly kill: (id: string) => Promise<void>
  readonly start: (id: string) => void
  readonly pidOf: (id: string) => number
  /** Gives a server an empty disk, and waits until it has everything again, and votes. */
  readonly replaceDisk: (id: string) => Promise<void>
}

/** Runs `use` with processes of `rxraft serve`, each with its own disk. `optionsOf` gives options for the nth. */
export const served = <A>(optionsOf: (n: number) => ReadonlyArray<string>, use: (cluster: Served) => Promise<A>, servers = 3): Promise<A> =>
  inDirectory(async (cwd) => {
    const ids = Array.from({ length: servers }, (_, i) => `n${i + 1}`)
    const ports = await freePorts(2 * ids.length)
    const urls = new Map(ids.map((id, i) => [id, `http://127.0.0.1:${ports[i]!}`]))
    const peers = ids.map((id, i) => `${id}=127.0.0.1:${ports[ids.length + i]!}/${ports[i]!}`).join()
    const argsOf = (id: string): ReadonlyArray<string> => ['--id', id, '--peers', peers, '--data', id]
    const running = new Map<string, Running>()
    const here = { cwd, env: process.env }
    const cli = async (...args: ReadonlyArray<string>): Promise<void> => {
      const { code, stderr } = await run(args, here)
      if (code !== 0) throw new Error(`rxraft ${args.join(' ')}: ${stderr}`)
    }
    const serve = (id: string): void =>
      void running.set(id, watched(id, start(['serve', ...argsOf(id), ...optionsOf(ids.indexOf(id))], here)))
    const kill = (id: string): Promise<void> => killEach([running.get(id)!])
    await Promise.all(ids.map((id) => cli('init', ...argsOf(id))))
    for (const id of ids) serve(id)
    try {
      return await use({
        urls,
        start: serve,
        whole: () => whole([...urls.values()]),
        kill,
        pidOf: (id) => running.get(id)!.child.pid!,
        replaceDisk: async (id) => {
          const other = ids.find((one) => one !== id)!
          const { clusterId } = JSON.parse(await readFile(join(cwd, other, 'identity.json'), 'utf8')) as { readonly clusterId: string }
          await kill(id)
          await rm(join(cwd, id), { recursive: true })
          await cli('init', '--join', '--id', id, '--cluster', clusterId, '--data', id)
          serve(id)
          const member = (verb: string): Promise<unknown> => cli('member', verb, id, '--endpoints', new URL(urls.get(other)!).host)
          // After an election the server is still a learner.
          const promote = (error: Error): Promise<unknown> => {
            tell(error.message)
            return member('promote')
          }
          await member('readmit').catch(promote).catch(promote)
        },
      })
    } finally {
      await killEach(running.values())
    }
  })

const whole = async (urls: ReadonlyArray<string>): Promise<string> => {
  const untilMs = performance.now() + wholeWithinMs
  while (performance.now() < untilMs) {
    const all = await Promise.all(urls.map(statusOf))
    const leader = all.find((status) => status?.role === 'Leader') ?? null
    const follows = (it: Status | null): boolean =>
      it !== null && it.leader === leader?.id && it.term === leader.term && leader.lastApplied - it.lastApplied < 100
    if (leader !== null && all.every(follows)) return leader.id
    await pause(20)
  }
  throw new Error(`the cluster has no leader that all follow within ${wholeWithinMs} ms`)
}
