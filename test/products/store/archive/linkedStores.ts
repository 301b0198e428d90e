import { AsyncSubject } from 'rxjs'
import type { Server } from '../../../../src/raft/state/server.js'
import { present } from '../../../../streams/base/rx/present.js'
import { archiving, type ArchivingOptions } from '../../../../streams/products/store/archive/archiving.js'
import { createGossip } from '../../../../streams/replica/gossip.js'
import { internalsOfStore } from '../../../../streams/products/store/internals.js'
import { memoryFile } from './memoryFile.js'
import type { counter, storeCluster } from '../cluster.js'

type Cluster = ReturnType<typeof storeCluster<{ counter: typeof counter }>>

/** Makes the stores of a virtual cluster, each with its gossip and with files that survive a crash. */
export const linkedStores = (cluster: Cluster, files = new Map<string, string>()) => {
  return (id: string, own = {}) => {
    const lastUpload$ = new AsyncSubject<never>()
    const gossip = createGossip((): Server | null => present(cluster.store(id).raft.state$))
    const store = cluster.make(id, own, { afterStop$: lastUpload$, protocols: [gossip] })
    const links = { gossip, historyFile: memoryFile(id, files), agesFile: memoryFile(`${id}/ages`, files) }
    /** Returns a function for the health of that archive. */
    const attachArchive = (options: ArchivingOptions) => {
      const archive = archiving(options)
      archive.attach(store, internalsOfStore(store))
      archive.lastUpload$.subscribe(lastUpload$)
      return () => archive.health(store, internalsOfStore(store)).archive
    }
    return { store, links, attachArchive }
  }
}
