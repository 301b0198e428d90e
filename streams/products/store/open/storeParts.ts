import { clockOf } from '../../../base/time/defaultClock.js'
import type { Protocol } from '../../../loop/router.js'
import { agesFile, historyFile, restartSnapshotFile, wrongIndexesFile } from '../../../storage/disk/layout.js'
import { textFile } from '../../../storage/disk/textFile.js'
import { type Abstention, createAbstention } from '../versions/abstention.js'
import { type Archiving, archiving, type Backlog } from '../archive/archiving.js'
import { type ArchiveOptions, resolvedArchive } from '../archive/options.js'
import { createGossip } from '../../../replica/gossip.js'
import { QuickRestarts, type QuickRestartsOptions } from '../restart/quickRestarts.js'
import { restartFile } from '../restart/restartFile.js'
import type { ReplicaResources } from '../../../replica/resources.js'

/* The parts of `openStore`, each with its files and its share of the resources. */

/** The store must run the returned protocol, by which the replicas tell each other what they have archived. */
export const archiveAt = (
  resources: ReplicaResources,
  data: string,
  options: ArchiveOptions,
  drainMs: number,
): Archiving & { readonly protocol: Protocol } => {
  const { cluster } = resources.options
  const fileSystem = resources.platform.disk?.fileSystem
  const gossip = createGossip(() => resources.wiring.state$.current)
  const archive = archiving({
    ...resolvedArchive(options),
    cluster,
    history: () => resources.autopilot.history(),
    historyFile: textFile(historyFile(data), fileSystem),
    agesFile: textFile(agesFile(data), fileSystem),
    gossip,
    drainMs,
    notice: resources.events.notice,
  })
  return { ...archive, protocol: gossip }
}

export const restartsAt = (
  { id, platform, storage, diskFull$, wiring: { state$, warn }, scheduler }: ReplicaResources,
  data: string,
  { snapshots, drainMs }: Pick<QuickRestartsOptions, 'snapshots' | 'drainMs'>,
  backlog: Backlog | undefined,
): QuickRestarts => {
  const files = {
    restartFile: restartFile(restartSnapshotFile(data), platform.disk?.fileSystem),
    wrongIndexesFile: textFile(wrongIndexesFile(data), platform.disk?.fileSystem),
  }
  return new QuickRestarts({ id, ...files, storage, diskFull$, state$, snapshots, drainMs, backlog, warn, scheduler: clockOf(scheduler) })
}

/** It wraps the given state machine. */
export const abstentionAt = (resources: ReplicaResources, createMachine: Abstention['createMachine']): Abstention => {
  const { id, options, wiring, scheduler } = resources
  return createAbstention({ id, mayVote: options.mayVote, createMachine, state$: wiring.state$, warn: wiring.warn, scheduler })
}
