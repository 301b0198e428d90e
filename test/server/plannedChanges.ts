import { interval, last, mergeMap, type Observable, take } from 'rxjs'
import { scanMachine, type ScanServer } from '../../streams/index.js'
import { cluster, now, seen } from './cluster.js'
import { progressOf } from '../progress.js'

type Sum = ScanServer<number, number>
type Tagged = Readonly<Record<'_tag', string>>

export const tagOf = ({ _tag }: Tagged): string => _tag

const sum = scanMachine((total: number, n: number) => total + n, 0)

/** The servers of a scan in virtual time, with a leader. Messages keep their order. */
export const scanWithLeader = ({ seed = 1, size = 3, leaderWaitMs = 10_000, forwardProposals = true } = {}) => {
  const delayMs = 1 + (seed % 5)
  const { scheduler, network, run, ...plain } = cluster({
    ids: Array.from({ length: size }, (_, i) => `n${i + 1}`),
    seed,
    network: { delayMs: { min: delayMs, max: delayMs } },
    storage: { writeMs: 3 },
    server: { stateMachine: sum, codec: undefined, leaderWaitMs, forwardProposals } as never,
  })
  const servers = plain.servers as unknown as ReadonlyArray<Sum>

  /** Makes a call every millisecond for 500 ms, of which 50 pass now. The result lists the ways in which calls end. */
  const keepCalling = (callers: ReadonlyArray<Sum>, call = (server: Sum): Observable<Tagged> => server.propose(1)): (() => string[]) => {
    const end$ = interval(1, scheduler).pipe(
      take(500),
      mergeMap((n) => progressOf(call(callers[n % callers.length]!)).pipe(last())),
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
