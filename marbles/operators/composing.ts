import { catchError, concatMap, EMPTY, filter, last, map, type Observable, of, switchMap, tap, throwError, timer } from 'rxjs'
import { createRaft, isCallError, memoryNetwork, memoryStorage, type Raft, utf8 } from '../../streams/index.js'
import type { Operators } from '../../streams/testing/scenario/check.js'
import type { GivenRows } from '../../streams/testing/scenario/streams.js'
import { commandsOf } from '../../test/given.js'

type Cluster = Readonly<Record<string, Raft<string>>>

const ids = ['n1', 'n2', 'n3']
const tuning = { heartbeatMs: 2, electionTimeoutMs: { min: 4, max: 6 }, preVote: false, checkQuorum: false, random: () => 0 }
/** Longer than every scenario. */
const lifetimeMs = 50

/** Three real servers. n1 leads first, then n2. */
const startCluster = ({ scheduler }: GivenRows): Cluster => {
  const network = memoryNetwork({ scheduler, delayMs: { min: 1, max: 1 } })
  const start = (id: string, i: number): Raft<string> => {
    const parts = { network: network.join(id), storage: memoryStorage(ids), codec: utf8, scheduler }
    const server = createRaft({ id, ...parts, ...tuning, electionPriority: 100 - 50 * i })
    server.start()
    scheduler.schedule(() => server.kill(), lifetimeMs)
    return server
  }
  return Object.fromEntries(ids.map((id, i) => [id, start(id, i)]))
}

/** The same, with the commands of the row `propose at n1`. */
const startProposing = (given: GivenRows): Cluster => {
  const cluster = startCluster(given)
  given.hot<string>('propose at n1').subscribe((command) => void cluster['n1']!.propose(command))
  return cluster
}

/** The guide drops a refusal. Here it is a value, so that the picture shows it. */
const offer = (server: Raft<string>, command: string): Observable<{ readonly _tag: string }> =>
  server.propose(command).pipe(
    last(),
    catchError((error: unknown) => (isCallError(error) ? of(error.reason) : throwError(() => error))),
  )

/** The pipes of docs/composing.md, on real servers. */
export const composing: Operators = {
  apply: {
    run: (given) => {
      const cluster = startProposing(given)
      const commandsAt = (id: string): Observable<string> => commandsOf(cluster[id]!).pipe(map(({ command }) => command))
      return {
        'n1.apply$': commandsAt('n1'),
        'n3.apply$': commandsAt('n3'),
        'late subscriber': timer(15, given.scheduler).pipe(switchMap(() => commandsAt('n3'))),
      }
    },
  },
  client: {
    values: { 1: 'n1', 2: 'n2', 0: null, S: 'Stopped', A: 'Applied' },
    run: (given) => {
      const cluster = startCluster(given)
      const { leader$ } = cluster['n3']!
      given.hot('kill n1').subscribe(() => cluster['n1']!.kill())
      const attemptsOf = (command: string): Observable<string> =>
        leader$.pipe(
          filter((id) => id !== null),
          concatMap((id) => offer(cluster[id]!, command)),
          map(({ _tag }) => _tag),
        )
      return { 'n3.leader$': leader$, attempts: given.hot<string>('send').pipe(concatMap(attemptsOf)) }
    },
  },
  projection: {
    values: { 2: 'n2', 3: 'n3' },
    run: (given) => {
      const cluster = startProposing(given)
      let after: string | undefined
      const projection$ = given.hot<string>('reads at').pipe(
        switchMap((id) => cluster[id]?.changes({ after }) ?? EMPTY),
        tap(({ position }) => (after = position)),
        map((change) => change._tag === 'Command' && change.command),
      )
      return { projection: projection$ }
    },
  },
}
