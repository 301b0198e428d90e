import { AsyncSubject } from 'rxjs'
import type { Server } from '../../../src/raft/state/server.js'
import { present } from '../../../streams/base/rx/present.js'
import { archiving, type ArchivingOptions } from '../../../streams/open/archive/archiving.js'
import { type Gossip, withGossip } from '../../../streams/open/gossip.js'
import { memoryFile } from '../../open/archive/memoryFile.js'
import type { counter, storeCluster } from '../cluster.js'

type Cluster = ReturnType<typeof storeCluster<{ counter: typeof counter }>>

/** Makes the stores of a virtual cluster, each with its gossip and with files that survive a crash. */
export const linkedStores = (cluster: Cluster, files = new Map<string, string>()) => {
  const gossips = new Map<string, Gossip>()
  const join = cluster.network.join.bind(cluster.network)
  Object.assign(cluster.network, {
    join: (id: string) => {
      const { network, gossip } = withGossip(join(id), (): Server | null => present(cluster.store(id).raft.state$))
      gossips.set(id, gossip)
      return network
    },
  })
  return (id: string, own = {}) => {
    const lastUpload$ = new AsyncSubject<never>()
    const store = cluster.make(id, own, { afterStop$: lastUpload$ })
    const links = { gossip: gossips.get(id)!, historyFile: memoryFile(id, files), agesFile: memoryFile(`${id}/ages`, files) }
    /** Returns a function for the health of that archive. */
    const attachArchive = (options: ArchivingOptions) => {
      const archive = archiving(options)
      archive.attach(store)
      archive.lastUpload$.subscribe(lastUpload$)
      return () => archive.health(store).archive
    }
    return { store, links, attachArchive }
  }
}
