import { noop } from 'rxjs'
import type { NodeId } from '../../../src/raft/ids.js'
import { type Store, storeOver } from '../../store/createStore.js'
import { partsOfStore } from '../../store/parts.js'
import { bytes, type Codec } from '../../raft/wire/codec.js'
import { expectNoAlarm } from '../service/noAlarm.js'
import { hashCheckMs, longerPieces, sessionTtls } from '../service/tuning.js'
import type { SimulationContext } from '../simulate/context.js'
import { oneOf } from '../simulate/random.js'
import type { Host, Process } from '../simulate/process.js'
import type { Software } from '../simulate/software.js'
import type { WorkloadModel } from '../simulate/workload.js'
import { migrationsTo, slices } from './journal.js'
import { StoreClients } from './storeClients.js'
import { StoreTruth } from './storeTruth.js'

/** The replicated store as the software of a simulation: `createStore` on every machine. */
export const replicatedStore = (): Software => {
  const truth = new StoreTruth()
  const stores = new Map<NodeId, Store<unknown>>()
  // The clients are there before the first server starts.
  let sessionTtlMs: number
  let run: SimulationContext
  return {
    judged: { codec: bytes as Codec<unknown>, model: () => truth as WorkloadModel<unknown, unknown> },
    serve: (host) => {
      const store = storeOn(host, sessionTtlMs)
      truth.release = Math.max(truth.release, releaseOf(host))
      expectNoAlarm(store.id, partsOfStore(store).replica$, run)
      stores.set(store.raft.id, store)
      return store as unknown as Process
    },
    clients: (options, machines, context) => {
      run = context
      sessionTtlMs = oneOf(options.random, sessionTtls)
      return new StoreClients(options, machines, context, stores, truth)
    },
  }
}

/** The release of the program is the version of the store that it knows. */
const releaseOf = ({ options }: Host): number => options.stateMachineVersion ?? 1

const storeOn = (host: Host, sessionTtlMs: number): Store<unknown> => {
  const { options, snapshotEvery: everyEntries, applier } = host
  const version = releaseOf(host)
  return storeOver((raftOptions) => applier.createRaft(raftOptions), {
    ...options,
    ...longerPieces(options),
    ...(everyEntries === null ? {} : { snapshots: { everyEntries } }),
    slices,
    version,
    migrations: migrationsTo(version),
    sessionTtlMs,
    hashCheckMs,
    // The faults give reasons for warnings, such as an upgrade that waits for a machine.
    onTrouble: noop,
  })
}
