import { known } from '../../src/options/given.js'
import { without } from '../../src/options/names.js'
import { checkSnapshotLimits, checkSnapshots, raftNames, serverAdvice } from '../server/optionNames.js'
import type { RaftOptions } from '../server/options/options.js'
import type { ScanRaftOptions } from '../server/scanRaft.js'
import { isScanMachine } from '../stateMachine/scanDefinition.js'
import { storeAdvice, storeNames, type StoreOptions } from '../products/store/options.js'
import type { ArchiveOptions } from '../products/store/archive/options.js'
import { replicaNames, type ReplicaOptions } from './options.js'

const own = ['id', 'network', 'storage', 'scheduler', 'lost', 'group'] as const

/** The options of a server that a replica sets by itself, or takes in another form. */
export type Own = (typeof own)[number]

/** The options that `openStore` has beside those of its store. */
export type OpenStoreOptions = ReplicaOptions & {
  /** Saves the store continuously, so that any recent moment can be restored. Default: no archive. */
  readonly archive?: ArchiveOptions | undefined
}

/** The options that `openRaft` has beside those of its server. */
export type OpenRaftOptions = ReplicaOptions & {
  /**
   * The longest time that a proposal or `readValue` waits while no leader is known. Then it is `NotLeader`. Default:
   * ten seconds, or four times `electionTimeoutMs.max` if that is longer.
   */
  readonly leaderWaitMs?: number | undefined
}

/** The options of `openStore`. Throws `InvalidOption` for an unknown name. */
export const knownOpenStoreOptions = <O extends object>(given: O): O => {
  const options = known(
    given as OpenStoreOptions & Omit<StoreOptions<never>, Own | 'codeMonitor'>,
    [...replicaNames, 'scheduler', 'archive', ...without(storeNames(), [...own, 'codeMonitor'])],
    { advice: storeAdvice() },
  )
  checkSnapshotLimits(options.snapshots)
  return options as O
}

/** The options of `openRaft`. Throws `InvalidOption` for an unknown name. */
export const knownOpenRaftOptions = <O extends object>(given: O): O => {
  const names = [...replicaNames, 'scheduler', 'leaderWaitMs', ...without(raftNames(), own)] as const
  const archive = 'only openStore saves an archive, so save this server with backup()'
  const wording = { advice: { ...serverAdvice, archive } }
  const options = isScanMachine((given as Partial<RaftOptions> | null | undefined)?.stateMachine)
    ? known(given as OpenRaftOptions & Omit<ScanRaftOptions<never, unknown>, Own>, [...names, 'idempotencyKeys'], wording)
    : known(given as OpenRaftOptions & Omit<RaftOptions, Own>, names, wording)
  checkSnapshots(options.stateMachine, options.snapshots)
  return options as O
}
