import { interval, last, mergeMap, type Observable, take } from 'rxjs'
import { memoryNetwork, memoryStorage, scanMachine, type ScanRaft, VirtualScheduler } from '../../../streams/index.js'
import { createWiredRaft } from '../../../streams/raft/server/createRaft.js'
import { drainingFollowers } from '../../../streams/raft/server/draining.js'
import { withResigning } from '../../../streams/raft/server/resigning.js'
import { now, seededRandom, seen } from './cluster.js'

type Sum = ScanRaft<number, number>
type Tagged = Readonly<Record<'_tag', string>>

export const tagOf = ({ _tag }: Tagged): string => _tag

const sum = scanMachine((total: number, n: number) => total + n, 0)

/**
 * The servers of a scan in virtual time, with the wiring of `openRaft` and with a leader. Messages keep their order.
 */
export const scanCluster = ({ seed = 1, size = 3, leaderWaitMs = 10_000, forwardProposals = true } = {}) => {
  const scheduler = new VirtualScheduler()
  const random = seededRandom(seed)
  const delayMs = 1 + (seed % 5)
  const network = memoryNetwork({ scheduler, random, delayMs: { min: delayMs, max: delayMs } })
  const ids = Array.from({ length: size }, (_, i) => `n${i + 1}`)
  const servers = ids.map((id): Sum => {
    const storage = memoryStorage(ids, { scheduler, random, writeMs: 3 })
    const options = { leaderWaitMs, id, network: network.join(id), storage, stateMachine: sum, forwardProposals, scheduler, random }
    return createWiredRaft(options as never, { draining: withResigning(drainingFollowers) }) as Sum
  })
  const run = (ms: number): void => scheduler.runUntil(scheduler.now() + ms)

  /** Makes a call every millisecond for 500 ms, of which 50 pass now. The result lists the ways in which calls end. */
  const keepCalling = (callers: ReadonlyArray<Sum>, call = (server: Sum): Observable<Tagged> => server.propose(1)): (() => string[]) => {
    const end$ = interval(1, scheduler).pipe(
      take(500),
      mergeMap((n) => call(callers[n % callers.length]!).pipe(last())),
    )
    const ends = seen(end$, tagOf)
    run(50)
    return () => [...new Set(ends)]
  }

  for (const server of servers) server.start()
  run(3_000)
  const leader = servers.find(({ role$ }) => now(role$) === 'Leader')!
  return { scheduler, network, servers, leader, followers: servers.filter((server) => server !== leader), run, keepCalling }
}
