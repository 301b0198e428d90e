import { delayWhen, first, EMPTY, NEVER, type Observable, type SchedulerLike } from 'rxjs'
import type { NodeId } from '../../../../../src/raft/ids.js'
import type { ArchiveSink } from '../../archive/sink.js'
import { openStoreOn } from '../../open/openStore.js'
import type { ReplicaOptions } from '../../../../replica/options.js'
import type { Replica } from '../../../../replica/replica.js'
import type { Platform } from '../../../../replica/diskAndPort.js'
import type { PeerPort } from '../../../../replica/autopilot/peerPort.js'
import { createWiredRaft } from '../../../../server/createRaft.js'
import type { MakeRaft } from '../../../../server/contract/wiring.js'
import type { StateMachine } from '../../../../stateMachine/stateMachine.js'
import type { FileSystem } from '../../../../storage/disk/fileSystem.js'
import { simulatedPath } from '../../../../storage/simulated/simulatedFiles.js'
import { type Store, storeOf } from '../../createStore.js'
import type { State } from '../../../../../src/values/state.js'
import { nameOf } from '../../../../testing/simulate/names.js'
import { oneOf } from '../../../../testing/simulate/random.js'
import type { AnySlices, SimulatedRelease } from '../application.js'
import type { Process } from '../../../../testing/runtime/process.js'
import type { StoreResult } from '../../../../../src/products/store/log/replica.js'
import { heapOf } from '../../../../../src/products/store/log/heap.js'

export type SimulatedReplica = Store<State> & Replica

interface Parts extends Required<Pick<Platform, 'takeFound'>> {
  readonly id: NodeId
  readonly release: SimulatedRelease<AnySlices>
  readonly options: Partial<ReplicaOptions>
  readonly process: Process
  /** The clock on the protocol's timeline. */
  readonly scheduler: SchedulerLike
  readonly port: PeerPort
  readonly fileSystem: FileSystem
  readonly sink: ArchiveSink
  readonly random: () => number
  /** Gets the store before it starts. */
  readonly watch: (store: Store<State>) => void
  /** Gets each entry before Raft does. */
  readonly beforeProposal: (command: Uint8Array) => void
  /** Replays the last. */
  readonly isApplying$: Observable<boolean>
}

export const founders: ReadonlyArray<NodeId> = [1, 2, 3].map(nameOf)

/** These replace the options that the application has for its real machines. */
const ofMachines = {
  peers: founders,
  data: simulatedPath,
  secret: 'No simulated port asks for this secret.',
  mayFound: true,
  heal: undefined,
  recorderBytes: 0,
}

/** The same state machine, whose entries wait while `isApplying$` is false. */
export const heldUp =
  <C, R>(stateMachine: StateMachine<C, R>, isApplying$: Observable<boolean>): StateMachine<C, R> =>
  (apply$, snapshot) => {
    const allowed$ = isApplying$.pipe(first(Boolean))
    return stateMachine(apply$.pipe(delayWhen(() => allowed$)), snapshot)
  }

/** `openStore` on a simulated disk and port. */
export const openSimulated = (parts: Parts): Promise<SimulatedReplica> => {
  const { id, release, process, scheduler, port, fileSystem, random, watch, beforeProposal, isApplying$ } = parts
  const makeRaft: MakeRaft<Uint8Array, StoreResult> = (options, wiring) => {
    const { stateMachine } = options
    const raft = createWiredRaft(
      {
        ...options,
        scheduler,
        ...(typeof stateMachine === 'function' && { stateMachine: heldUp(stateMachine, isApplying$) }),
      },
      wiring,
    )
    raft.propose = new Proxy(raft.propose.bind(raft), {
      apply: (propose, _, args: [Uint8Array]) => (beforeProposal(args[0]), propose(...args)),
    })
    return raft
  }
  const watchedStore: typeof storeOf<AnySlices> = (options, wiring) => {
    const wired = storeOf({ ...options, scheduler: process.scheduler }, wiring, makeRaft)
    watch(wired.store)
    return wired
  }
  const log: ReplicaOptions['log'] = ({ _tag, level, message }) => {
    if (_tag === 'Notice' && level !== 'info') process.run.story.warn(process.name, message)
  }
  const disk = { fileSystem, scheduler, segmentBytes: oneOf(random, [20_000, 1 << 20]), growBytes: 4_096 }
  const defaults = { snapshots: { everyEntries: oneOf(random, [10, 50, 1_000]) }, heap: heapOf(Infinity) }
  const archive = release.archive && { ...release.archive, sink: parts.sink }
  const options = { ...defaults, ...release, ...ofMachines, id, archive, log, random, scheduler, ...parts.options }
  return openStoreOn({ disk, port, takeFound: parts.takeFound, stall$: NEVER, poolJob$: EMPTY, storeOf: watchedStore }, options)
}
