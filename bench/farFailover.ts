import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { catchError, EMPTY, filter, merge, mergeMap, map, observeOn, take } from 'rxjs'
import type * as Library from '../streams/index.js'
import { seeded } from '../streams/testing/random.js'
import { median } from './measure.js'
import { count, tool } from './tool.js'

/*
 * `npm run harness -- far-failover`: how long a cluster commits nothing after its leader has fallen silent, in virtual
 * time. Over long round trips, elections overlap, so the figures show what drawn terms change.
 */

const { build, trials } = tool('far-failover', 'Times failovers over short and long round trips, in virtual time.')
  .option('--build <DIR>', 'a built checkout, such as that of the last release', '.')
  .option('--trials <N>', 'failovers for each line', count, 300)
  .parse()
  .opts<{ readonly build: string; readonly trials: number }>()

const rxraft = (await import(pathToFileURL(resolve(build, 'dist/esm/streams/index.js')).href)) as typeof Library

interface Scene {
  readonly roundTripMs: number
  /** That of the last server. The others have 100. */
  readonly priority: number
}

interface Failover {
  readonly ms: number
  readonly hasLastWon: boolean
}

const ids = ['n1', 'n2', 'n3']
const limitMs = 120_000

/** Null if the last server leads before the failover, because it then could not win. */
const failover = (seed: number, { roundTripMs, priority }: Scene): Failover | null => {
  const random = seeded(Math.imul(seed, 0x9e3779b1))
  const scheduler = new rxraft.VirtualScheduler()
  const delayMs = { min: Math.floor(0.48 * roundTripMs), max: Math.ceil(0.52 * roundTripMs) }
  const network = rxraft.memoryNetwork({ scheduler, random, delayMs, tellsEnds: false })
  const servers = ids.map((id, i) => {
    const storage = rxraft.memoryStorage(ids, { incarnation: String(i + 1).repeat(32), scheduler, writeMs: 2 })
    return rxraft.createRaft({ id, network: network.join(id), storage, scheduler, random, electionPriority: id === 'n3' ? priority : 100 })
  })
  /** Runs until one of the servers leads and has committed a command. */
  const commit = (among: typeof servers): Failover & { readonly leader: (typeof servers)[number] } => {
    const since = scheduler.now()
    let done: ReturnType<typeof commit> | undefined
    const commitsOf = (leader: (typeof servers)[number]) =>
      leader.role$.pipe(
        filter((role) => role === 'Leader'),
        observeOn(scheduler),
        mergeMap(() => leader.propose(Uint8Array.of(1)).pipe(catchError(() => EMPTY))),
        filter(({ _tag }) => _tag === 'Committed'),
        map(() => ({ ms: scheduler.now() - since, hasLastWon: leader.id === 'n3', leader })),
      )
    merge(...among.map(commitsOf))
      .pipe(take(1))
      .subscribe((first) => (done = first))
    while (done === undefined && scheduler.now() - since < limitMs) scheduler.runUntil(scheduler.now() + 20)
    if (done === undefined) throw new Error(`Seed ${seed} commits nothing for ${limitMs} ms.`)
    return done
  }
  for (const server of servers) server.start()
  commit(servers)
  scheduler.runUntil(scheduler.now() + 1_500 + Math.floor(random() * 100))
  const { leader } = commit(servers)
  leader.kill()
  const result = leader.id === 'n3' ? null : commit(servers.filter((server) => server !== leader))
  for (const server of servers) server.kill()
  return result
}

const scenes = [3, 100, 300].flatMap((roundTripMs) => [100, 50, 0].map((priority): Scene => ({ roundTripMs, priority })))

for (const scene of scenes) {
  const failovers: Failover[] = []
  for (let seed = 1; failovers.length < trials; seed++) failovers.push(...[failover(seed, scene) ?? []].flat())
  const times = failovers.map(({ ms }) => ms)
  const wins = failovers.filter(({ hasLastWon }) => hasLastWon).length
  console.log(
    `round trip ${scene.roundTripMs} ms, n3 has the priority ${scene.priority}: median ${median(times)} ms, ` +
      `worst ${Math.max(...times)} ms, n3 wins ${wins} of ${trials}`,
  )
}
