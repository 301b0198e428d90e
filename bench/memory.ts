import { firstValueFrom, Subject } from 'rxjs'
import { createRaft, leaderAmong, memoryNetwork, memoryStorage, type ProposalEvent, type Raft, type RaftOptions } from '../streams/index.js'
import { collectGarbage, keepUnderWay, perSecond } from './measure.js'

/** Proposes `total` commands, `concurrency` at a time. Each counts when it is applied at the leader. */
export const proposeAll = (leader: Raft, command: Uint8Array, concurrency: number, total: number): Promise<void> =>
  keepUnderWay(concurrency, total, (done, failed) => {
    const tell = (event: ProposalEvent): void => {
      if (event._tag === 'Applied') done()
      else if (event._tag === 'Indeterminate') failed(new Error('The leader was lost.'))
    }
    // A plain function is the path that is measured. The server logs a refusal, and the run then fails as stalled.
    return () => leader.propose(command).subscribe(tell)
  })

/** The same, by clients that await each result. */
const awaitAll: typeof proposeAll = async (leader, command, concurrency, total) => {
  let started = 0
  const client = async (): Promise<void> => {
    while (started++ < total) await leader.propose(command).result()
  }
  await Promise.all(Array.from({ length: concurrency }, client))
}

/** n1 is elected at once, and stays the leader: on a busy machine a garbage collection may last an election timeout. */
const withOneElection = (id: string): Pick<RaftOptions, 'electionTimeoutMs' | 'random'> => ({
  electionTimeoutMs: { min: 300, max: 60_000 },
  random: () => (id === 'n1' ? 0 : 0.5),
})

/** How a program uses its servers. Default: no `step`, and clients that subscribe to their proposals. */
export interface Usage extends Pick<RaftOptions, 'step'> {
  readonly awaits?: boolean
  /** True: each server has a subscriber of `state$`. */
  readonly watches?: boolean
}

/** Commits per second of three servers in this process, with a network and disks in memory. */
export const memory = async (
  operations: Readonly<Record<number, number>>,
  { awaits = false, watches = false, ...options }: Usage = {},
): Promise<Record<string, number>> => {
  const propose = awaits ? awaitAll : proposeAll
  const rates: Record<string, number> = {}
  for (const [concurrency, total] of Object.entries(operations)) {
    const cluster = ['n1', 'n2', 'n3']
    const network = memoryNetwork()
    const servers = cluster.map((id) =>
      createRaft<Uint8Array, unknown>({
        id,
        network: network.join(id),
        storage: memoryStorage(cluster),
        ...withOneElection(id),
        ...options,
      }),
    )
    if (watches) for (const server of servers) server.state$.subscribe(() => undefined)
    for (const server of servers) server.start()
    const leader = await firstValueFrom(leaderAmong(servers))
    // All entries share it, so that the log fills the memory and the commands do not.
    const command = new Uint8Array(16)
    rates[`c${concurrency}`] = await perSecond((n) => propose(leader, command, Number(concurrency), n), total)
    for (const server of servers) server.kill()
    collectGarbage()
  }
  return rates
}

/** For comparison: a plain RxJS Subject that carries one value to three subscribers, per second. */
export const bareSubject = (): Promise<number> =>
  perSecond((n) => {
    const value$ = new Subject<number>()
    let sum = 0
    for (let i = 0; i < 3; i++)
      value$.subscribe((value) => {
        sum += value
      })
    for (let i = 0; i < n; i++) value$.next(i)
    return sum >= 0 ? Promise.resolve() : Promise.reject(new Error('no sum'))
  }, 2_000_000)
