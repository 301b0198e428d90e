import { clockOf } from '../../../base/time/defaultClock.js'
import type { Protocol } from '../../../loop/router.js'
import { agesFile, historyFile, restartSnapshotFile, wrongIndexesFile } from '../../../storage/disk/layout.js'
import { textFile } from '../../../storage/disk/textFile.js'
import { type Abstention, createAbstention } from '../versions/abstention.js'
import { type Archiving, archiving, type Backlog } from '../archive/archiving.js'
import { type ArchiveOptions, tunedArchive } from '../archive/options.js'
import { createGossip } from '../../../replica/gossip.js'
import { QuickRestarts, type QuickRestartsOptions } from '../restart/quickRestarts.js'
import { restartFile } from '../restart/restartFile.js'
import type { Site } from '../../../replica/site.js'

/* The parts of `openStore`, each with its files and its share of the site. */

/** The store must run the returned protocol, by which the replicas tell each other what they have archived. */
export const archiveAt = (
  site: Site,
  data: string,
  options: ArchiveOptions,
  drainMs: number,
): Archiving & { readonly protocol: Protocol } => {
  const { cluster } = site.options
  const fileSystem = site.platform.disk?.fileSystem
  const gossip = createGossip(() => site.wiring.state$.current)
  const archive = archiving({
    ...tunedArchive(options),
    cluster,
    history: () => site.autopilot.history(),
    historyFile: textFile(historyFile(data), fileSystem),
    agesFile: textFile(agesFile(data), fileSystem),
    gossip,
    drainMs,
    notice: site.events.notice,
  })
  return { ...archive, protocol: gossip }
}

export const restartsAt = (
  { id, platform, storage, diskFull$, wiring: { state$, warn }, scheduler }: Site,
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
export const abstentionAt = (site: Site, createMachine: Abstention['createMachine']): Abstention => {
  const { id, options, wiring, scheduler } = site
  return createAbstention({ id, mayVote: options.mayVote, createMachine, state$: wiring.state$, warn: wiring.warn, scheduler })
}
