import { filter } from 'rxjs'
import { findRanges, takeInventories } from '../../../../src/products/store/archive/ranges.js'
import { dayMs } from '../../../../src/products/store/archive/writerState.js'
import type { ArchiveHealth } from '../../../../streams/products/store/archive/health.js'
import { internalsOfStore } from '../../../../streams/products/store/internals.js'
import type { virtualSink } from './virtualSink.js'
import { counter, ids, storeCluster } from '../cluster.js'
import { linkedStores } from './linkedStores.js'

type Sink = ReturnType<typeof virtualSink>

/**
 * Three stores with an archive, in virtual time. Two such clusters with one seed have the same disks until they get
 * different commands. With the name `h`, an operator has bootstrapped the cluster.
 */
export const archivedCluster = (sinkOf: (id: string) => Sink, { everyMs = 1_000, keepMs = 7 * dayMs, name = 'c', seed = 1 } = {}) => {
  const cluster = storeCluster({ counter }, { snapshots: { everyEntries: 5 }, onTrouble: () => undefined }, seed)
  const files = new Map<string, string>()
  const connect = linkedStores(cluster, files)
  const world = { hearsGossip: true }
  const notices: string[] = []
  const healths = new Map<string, () => ArchiveHealth>()
  const start = (id: string): void => {
    const { store, links, attachArchive } = connect(id)
    internalsOfStore(store).clock.verdict = () => ({ _tag: 'Confirmed' })
    const gossip = { ...links.gossip, heard$: links.gossip.heard$.pipe(filter(() => world.hearsGossip)) }
    const notice = (message: string): void => void notices.push(message)
    const options = { sink: sinkOf(id).context.sink, everyMs, keepMs, drainMs: 500, cluster: name, history: () => 'h', notice }
    healths.set(id, attachArchive({ ...options, ...links, gossip }))
    store.start()
  }
  const restartAll = (): void => {
    for (const id of ids) cluster.crash(id)
    for (const id of ids) start(id)
    cluster.run(4_000)
  }
  /** Dispatches a command each half second. */
  const write = (count: number, amount = 1): void => {
    for (let i = 0; i < count; i++) {
      cluster.store('n1').dispatch(counter.added(amount))
      cluster.run(500)
    }
  }
  const health = (id = 'n1'): ArchiveHealth => healths.get(id)!()
  /** True if the history of this replica leads to its present state without a gap. */
  const isWhole = (id: string): boolean => {
    const [range] = takeInventories(sinkOf(id).objects.list(`${health(id).history}/`, '')).flatMap(findRanges)
    return range?.last.index === internalsOfStore(cluster.store(id)).replica$.value.appliedIndex
  }
  for (const id of ids) start(id)
  cluster.run(3_000)
  return { ...cluster, files, world, notices, restartAll, write, health, isWhole }
}
