import type { NodeId } from '../../../src/raft/ids.js'
import type { checkedStep } from '../../../src/raft/invariants.js'
import type { MemoryNetwork } from '../../network/memory/memoryNetwork.js'
import type { Raft } from '../../server/createRaft.js'
import type { RaftOptions } from '../../server/options/options.js'
import type { Storage } from '../../storage/storage.js'
import type { VirtualScheduler } from '../../base/time/heapScheduler.js'
import type { Conditions } from './conditions.js'
import type { MachineOfGroup } from './group.js'
import type { MakeDisk } from './machineDisk.js'
import type { MonotonicClock } from './monotonicClock.js'
import type { Observer } from './observer.js'
import type { Serve } from './process.js'

/** A group whose server on a machine can be started, with the options that the machine decides. */
export interface Startable {
  start(id: NodeId, storage: Storage, options: Pick<RaftOptions, 'scheduler' | 'electionPriority' | 'electionTimeoutMs'>): Raft
}

/** The parts that the servers, clients and watchers of one simulation share. */
export interface SimulationContext {
  readonly scheduler: VirtualScheduler
  readonly network: MemoryNetwork
  /** True while a fault has reserved this. */
  readonly isClaimed: (what: string) => boolean
  readonly conditions: Conditions
  readonly observer: Observer
  readonly serve: Serve
  readonly step: typeof checkedStep
  readonly makeDisk: MakeDisk
  /** The release of the program with which every machine begins. */
  readonly firstRelease: number
  /** The groups that run on the machines beside the first one. */
  readonly otherGroups: ReadonlyArray<Startable>
  /** All machines, also those without a server. */
  readonly machines: ReadonlyArray<MachineOfGroup & { readonly clock: Pick<MonotonicClock, 'ranMs'> }>
  /** The number of first members, in every group. */
  readonly firstSize: number
}
