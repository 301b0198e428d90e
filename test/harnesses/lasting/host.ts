import { BehaviorSubject, defer, EMPTY, filter, merge, NEVER, Subject, Subscription, timer } from 'rxjs'
import type { NodeId } from '../../../src/raft/ids.js'
import type { Message } from '../../../src/raft/messages.js'
import type { ReplicaOptions } from '../../../streams/replica/options.js'
import type { PeerPort } from '../../../streams/replica/autopilot/peerPort.js'
import type { MemoryNetwork } from '../../../streams/network/memory/memoryNetwork.js'
import type { Network, NetworkEvent } from '../../../streams/network/network.js'
import type { StopReason } from '../../../streams/server/life/stopReason.js'
import type { FileSystem } from '../../../streams/storage/disk/fileSystem.js'
import { SimulatedDirectory, systemError } from '../../../streams/storage/simulated/simulatedDirectory.js'
import { simulatedPath } from '../../../streams/storage/simulated/simulatedFiles.js'
import { messageByteLength } from '../../../streams/wire/message.js'
import { EventLoop } from '../../../streams/products/store/simulate/cluster/eventLoop.js'
import { SimulatedPort } from '../../../streams/products/store/simulate/cluster/port.js'
import { founders } from '../../../streams/products/store/simulate/cluster/replica.js'
import { Process, ProcessGate, randomFor, type VirtualRun } from '../../../streams/testing/runtime/process.js'
import { SimulatedDisk } from '../../../streams/testing/simulate/simulatedDisk.js'
import { withThinLinks } from '../../../streams/testing/simulate/thinLinks.js'
import type { OpenShop, Release, Shop } from './application.js'

interface Surroundings {
  readonly run: VirtualRun
  readonly network: MemoryNetwork
  readonly openShop: OpenShop
  readonly onElected: () => void
}

/** The files are small, so that a lack of space or of descriptors shows within a few commands. */
const fileSizes = { segmentBytes: 4_096, growBytes: 1_024 }
const usualSyncMs = { min: 1, max: 4 }
const secret = 'No simulated port asks for this secret.'

/** A machine with its disk and its clock. No supervisor restarts its replica, because that could hide a stuck one. */
export class Host {
  readonly disk: SimulatedDisk
  readonly isApplying$ = new BehaviorSubject(true)
  hasSmallFiles = true
  hasDescriptors = true
  hasRoomForSnapshots = true
  clockErrorMs = 0
  /** The bandwidth of each link to this machine. */
  megabitsPerSecond = Infinity
  /** The links to this machine that are thinner than that, by their senders. */
  readonly megabitsFrom = new Map<NodeId, number>()
  /** True for a message that is lost on its way to this machine. */
  loses: (message: Message) => boolean = () => false
  threadPoolWaitMs = 0
  /** The work that its replica runs while it leads. */
  job = Subscription.EMPTY
  /** Null unless its replica is open. */
  shop: Shop | null = null
  /** Null until a replica has stopped by itself or has closed. */
  lastStop: StopReason | null = null
  private readonly broken$ = new Subject<NetworkEvent>()
  private readonly directory = new SimulatedDirectory()
  private readonly loop: EventLoop
  private process: Process | null = null
  private starts = 0

  constructor(
    readonly id: NodeId,
    private readonly around: Surroundings,
  ) {
    const gate = new ProcessGate(around.run.time.application, (work) => this.process?.enter(work))
    this.disk = new SimulatedDisk(gate, randomFor(around.run.seed, `disk of ${id}`), { writeMs: usualSyncMs })
    this.loop = new EventLoop(id, around, () => (this.process === null ? [] : [gate, this.process.gate]))
  }

  block(ms: number): void {
    this.loop.block(ms)
  }

  /** Unlike a block, it also takes effect within a long turn. */
  pause(ms: number): void {
    this.loop.goOn()
    this.loop.block(ms)
  }

  /** Null makes the turns short again. */
  setTurnMs(ms: number | null): void {
    this.loop.setTurnMs(ms)
  }

  /** Null makes the disk fast again. */
  setSyncMs(ms: number | null): void {
    this.disk.setFaults({ writeMs: ms === null ? usualSyncMs : { min: ms, max: ms } })
  }

  /** As with TCP, only the sender learns that its connection has broken. */
  noticeReset({ id: peer }: Host): void {
    this.use(() => this.broken$.next({ _tag: 'Unreachable', peer }))
  }

  /** Runs `work` as code of the replica's process. Null if no replica is open. */
  use<T>(work: (shop: Shop, process: Process) => T): T | null {
    const { shop, process } = this
    let result: T | null = null
    if (shop !== null) process?.enter(() => (result = work(shop, process)))
    return result
  }

  /** Starts a new process, in place of any that runs. */
  start(release: Release): void {
    this.kill()
    const process = new Process(this.id, this.around.run, { start: ++this.starts, clockErrorMs: () => this.clockErrorMs })
    this.process = process
    process.lifetime.add(() => this.disk.crash(this.directory))
    process.after(1, () => process.follow(this.open(process, release)))
  }

  kill(): void {
    this.process?.end()
    this.process = this.shop = null
  }

  private async open(process: Process, release: Release): Promise<void> {
    const { id, isApplying$ } = this
    const { run, openShop, onElected } = this.around
    const { scheduler, random } = process
    const poolJob$ = defer(() => (this.threadPoolWaitMs === 0 ? EMPTY : timer(this.threadPoolWaitMs, scheduler)))
    const platform = {
      port: this.portOf(process),
      poolJob$,
      disk: { ...(this.hasSmallFiles && fileSizes), fileSystem: this.mount(process), scheduler },
      stall$: NEVER,
    }
    const log: ReplicaOptions['log'] = ({ level, message }) =>
      level === 'info' ? run.story.tell(id, message) : run.story.warn(id, message)
    const { snapshots, leases } = release
    const options = {
      id,
      peers: founders,
      mayFound: true,
      data: simulatedPath,
      secret,
      recorderBytes: 0,
      log,
      random,
      scheduler,
      snapshots,
      leases,
    }
    this.shop = await openShop({ platform, options, release, isApplying$, block: (ms) => this.block(ms) })
    this.shop.raft.role$.subscribe((role) => role === 'Leader' && onElected())
    this.shop.replica.stopped$.subscribe((reason) => {
      this.lastStop = reason
      run.story.tell(id, `has stopped: ${reason._tag}`)
      process.after(0, () => this.kill())
    })
  }

  private portOf(process: Process): PeerPort {
    const { scheduler } = process
    const port = new SimulatedPort(this.id, this.id, process, scheduler, { network: this.around.network, observer: { unreachable: 0 } })
    const bytesPerMs = (from: NodeId): number => 125 * (this.megabitsFrom.get(from) ?? this.megabitsPerSecond)
    const links = { bytesPerMs, sizeOf: messageByteLength, scheduler }
    const withLosses =
      (network: Network): Network =>
      (message$, user) =>
        merge(network(message$, user), this.broken$).pipe(filter((event) => event._tag !== 'Received' || !this.loses(event.message)))
    return {
      address: () => port.address(),
      probe: (address, status) => port.probe(address, status),
      network: (...parts) => withThinLinks(withLosses(port.network(...parts)), links),
    }
  }

  private mount(process: Process): FileSystem {
    const files = this.disk.mount(this.directory, process)
    const open: FileSystem['open'] = (path, flags, mode, done) => {
      if (!this.hasDescriptors) process.after(0, () => done(systemError('EMFILE')))
      else if (!this.hasRoomForSnapshots && /\d\.snapshot/.test(path) && flags !== 'r') process.after(0, () => done(systemError('ENOSPC')))
      else files.open(path, flags, mode, done)
    }
    return { ...files, open }
  }
}
