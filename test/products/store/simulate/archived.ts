import type { SimulatedApp } from '../../../../streams/products/store/simulate/application.js'
import { sinkFaults } from '../../../../streams/products/store/simulate/faults/sinks.js'
import type { StoreFaultName } from '../../../../streams/products/store/simulate/options.js'
import { bankOf } from './bank.js'
import { former, formerTill, tillOf } from './till.js'

/** An application with an archive that expires within a run. Some previous releases have none. */
export const archivedOf = (seed: number) => () => {
  const app = seed % 3 === 0 ? bankOf(seed)() : tillOf(seed)()
  const archive = { everyMs: 1_000, keepMs: seed % 2 === 0 ? 4_000 : 60_000 }
  if (seed % 5 !== 0) Object.assign(app.previous ?? {}, { archive })
  return Object.assign(app, { archive, serve: undefined, page: undefined })
}

/** It has no migration and no regular base, which would hide a gap. Its log is compacted often. */
export const singleChainOf = () => (): SimulatedApp<typeof former.slices> => ({
  ...former,
  archive: { everyMs: 500 },
  snapshots: { everyEntries: 3 },
  users: { ann: ({ dispatch }) => dispatch(formerTill.paid(1)).result() },
})

export const threatensArchive = (fault: StoreFaultName): boolean =>
  fault in sinkFaults || ['crash', 'blackout', 'isolate', 'betweenParts', 'emptyDisk', 'deploy', 'restore', 'recover'].includes(fault)
