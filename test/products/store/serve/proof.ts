import { map, mergeMap, range, scan, takeLast } from 'rxjs'
import type { ConnectedStore } from '../../../../streams/products/store/page/connectStore.js'
import { servedCluster, type State, tally, until } from './cluster.js'

export interface ProofOptions {
  readonly pages: number
  /** Of each page. */
  readonly commands: number
  /** How often the leader is killed meanwhile. */
  readonly kills: number
}

export interface Proof {
  /** How many commands ended in which way. */
  readonly ends: Readonly<Record<string, number>>
  /** The leaders that were killed. */
  readonly killed: ReadonlyArray<string>
  /** The state of each page and of each server, when they had all commands. */
  readonly states: ReadonlyArray<State>
}

/** The commands of one page that are in flight at a time. */
const inFlight = 200

const totalOf = (state: State): number => Object.values(state.tally).reduce((sum, n) => sum + n, 0)

/** Pages count as fast as they can while leaders are killed. Each server starts again with its disk. */
export const prove = async ({ pages, commands, kills }: ProofOptions): Promise<Proof> => {
  const cluster = servedCluster(['n1', 'n2', 'n3'])
  try {
    await cluster.startAll()
    const connected = Array.from({ length: pages }, () => cluster.connect())
    const ends: Record<string, number> = {}
    const counting = connected.map((page, i) => count(page, `p${i}`, commands, (end) => (ends[end] = (ends[end] ?? 0) + 1)))
    const all = pages * commands
    const killed: string[] = []
    for (let k = 1; k <= kills; k++) {
      await until(connected[0]!.state$, (state) => totalOf(state) >= (k * all) / (kills + 1))
      killed.push(await cluster.killLeader())
    }
    await Promise.all(counting)
    const stores = [...connected, ...cluster.servers().map(({ store }) => store)]
    return { ends, killed, states: await Promise.all(stores.map(({ state$ }) => until(state$, (state) => totalOf(state) >= all))) }
  } finally {
    cluster.lifetime.unsubscribe()
  }
}

/** Dispatches the numbers from 1 on, and resolves when all have ended. */
const count = (page: ConnectedStore<State>, name: string, commands: number, tell: (end: string) => void): Promise<number> =>
  new Promise((resolve, reject) => {
    range(1, commands)
      .pipe(
        mergeMap((n) => page.dispatch(tally.counted({ page: name, n })), inFlight),
        map(({ _tag }) => tell(_tag)),
        scan((ended) => ended + 1, 0),
        takeLast(1),
      )
      .subscribe({ next: resolve, error: reject })
  })
