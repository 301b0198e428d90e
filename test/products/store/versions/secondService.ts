import { delay, filter, from, type SchedulerLike, tap } from 'rxjs'
import type { Migration } from '../../../../src/products/store/versions/migration.js'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import { memoryNetwork } from '../../../../streams/network/memory/memoryNetwork.js'
import type { Network } from '../../../../streams/network/network.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import { configurationOf } from '../../../../streams/storage/configurationOf.js'
import type { Storage } from '../../../../streams/storage/storage.js'
import { storeOf, type Store } from '../../../../streams/products/store/createStore.js'
import { ServerStates } from '../../../../streams/server/life/majorChanges.js'
import { createAbstention } from '../../../../streams/products/store/versions/abstention.js'
import { last } from '../../kv/server/cluster.js'
import { seededRandom } from '../../../virtualTime.js'
import { counter, ids } from '../cluster.js'
import { mended, slices, withMigration } from './deployment.js'

type Counting = Store<{ readonly counter: number }>

const members = [...ids, 'n4']
const founders = { ...configurationOf(members), version: 5 }

/** As on a real disk, other things happen while a snapshot is being read. */
const readingSlowly = (storage: Storage, scheduler: SchedulerLike): Storage => ({
  open: () =>
    from(storage.open()).pipe(
      tap(({ snapshots }) => {
        const read = snapshots.read.bind(snapshots)
        snapshots.read = (...range) => from(read(...range)).pipe(delay(10, scheduler))
      }),
    ),
})

interface ServiceOptions {
  readonly seed?: number
  readonly sessionTtlMs?: number
  readonly beforeStart?: (store: Counting) => void
}

/** Three voters and the service n4, with a counter of 3. */
export const withSecondService = ({ seed = 1, beforeStart, ...tuning }: ServiceOptions = {}) => {
  const scheduler = new VirtualScheduler()
  const random = seededRandom(seed)
  const links = memoryNetwork({ scheduler, random, delayMs: { min: 1, max: 3 } })
  const disks = new Map(members.map((id) => [id, memoryStorage(founders, { incarnation: id[1]!.repeat(32) })]))
  const stores = new Map<string, Counting>()
  const lostMessages = new Set<string>()
  const warnings: string[] = []
  const warn = (message: string): void => void warnings.push(message)
  const run = (ms: number): void => scheduler.runUntil(scheduler.now() + ms)
  const leader = (): Counting => [...stores.values()].find(({ raft }) => last(raft.role$) === 'Leader')!

  const restart = (id: string, code: typeof mended = {}): Counting => {
    stores.get(id)?.kill()
    const network: Network = (message$, user) => links.join(id)(message$.pipe(filter(({ _tag }) => !lostMessages.has(_tag))), user)
    const state$ = new ServerStates()
    const abstention = createAbstention({ id, mayVote: id !== 'n4', state$, warn, scheduler })
    const options = { id, slices, storage: readingSlowly(disks.get(id)!, scheduler), scheduler, random, onTrouble: warn }
    const wiring = { ...abstention, protocols: [abstention.protocol], shared: { state$ } }
    const store: Counting = storeOf({ ...options, ...tuning, ...code, network }, wiring).store
    abstention.attach(store)
    stores.set(id, store)
    beforeStart?.(store)
    store.start()
    return store
  }
  /** Starts version 2 everywhere, and returns the service, which has its own migration. */
  const deploy = (migration: Migration): Counting => {
    const service = restart('n4', withMigration(migration))
    // The first reads of new code wait for its activation anyway, which would hide a stale read.
    run(3_000)
    for (const id of ids) restart(id, mended)
    return service
  }

  for (const id of members) restart(id)
  run(2_000)
  leader().raft.changeMembership({ demote: ['n4'] })
  leader().dispatch(counter.added(3))
  run(2_000)
  const counters = (): ReadonlyArray<number> => [...stores.values()].map((store) => store.getState().counter)
  return { run, leader, restart, deploy, counters, lostMessages, warnings }
}
