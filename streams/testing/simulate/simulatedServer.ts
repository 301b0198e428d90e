import type { Subscription } from 'rxjs'
import type { Incarnation, NodeId } from '../../../src/raft/ids.js'
import type { Message } from '../../../src/raft/messages.js'
import type { Network } from '../../network/network.js'
import type { Raft, StopReason } from '../../server/createRaft.js'
import { defaultTuning } from '../../server/options/options.js'
import type { Inspection } from '../../loop/run.js'
import { seeded } from '../random.js'
import { Applier } from './applier.js'
import type { SimulationContext } from './context.js'
import { type NumberRange, whole } from './random.js'
import { withThinLinks } from './thinLinks.js'
import { Gate } from './gate.js'
import type { DiskFaults, DiskOwner, MachineDisk } from './machineDisk.js'
import { MonotonicClock } from './monotonicClock.js'
import { incarnationOf, nameOf } from './names.js'
import type { Process } from './process.js'
import { SharedDisk } from './sharedDisk.js'

/** A server whose disk failed is not started again before this time has passed. */
const afterFailureMs = 100

/** The time on the clock when a process begins: up to twelve days. */
const clockBeginsAtMs: NumberRange = { min: 0, max: 2 ** 30 }

const hasContent = (message: Message): boolean =>
  message._tag === 'AppendEntries' ? message.entries.length > 0 : message._tag === 'InstallSnapshot' || message._tag === 'Propose'

/**
 * A machine under one name, with the disk, clock and process of its server, and their faults. It stays while the
 * process crashes and starts again, and while the server is not a member.
 */
export class SimulatedServer {
  readonly id: NodeId
  readonly gate: Gate
  readonly clock: MonotonicClock
  readonly disk: MachineDisk
  /** The storages of the other groups on that disk. */
  private readonly otherDisks: ReadonlyArray<MachineDisk>
  /** The servers of the other groups in the present process. */
  private others: ReadonlyArray<Raft> = []
  readonly applier: Applier
  /** The running server; null while it is down. */
  running: Process | null = null
  starts = 0
  /** True if a server should run there. A spare machine waits for a newcomer. */
  isInUse: boolean
  /** The release of the program that runs there from the next start on. It is the version of commands that it knows. */
  release: number
  /** The number of disks that it had before this one. */
  formerDisks = 0
  /** The number of steps until it crashes; 0: it does not. */
  crashAfterSteps = 0
  downMs = 0
  private readonly random: () => number
  private goingOn: Subscription | undefined
  /** The time on its clock while the machine is suspended; null: it is not. */
  private suspendedAt: number | null = null

  constructor(
    readonly ordinal: number,
    /** The first members of the cluster. */
    private readonly members: ReadonlyArray<NodeId>,
    seed: number,
    private readonly context: SimulationContext,
  ) {
    this.id = nameOf(ordinal)
    this.isInUse = members.includes(this.id)
    this.random = seeded(seed)
    this.release = context.firstRelease
    this.gate = new Gate(context.scheduler)
    this.clock = new MonotonicClock(this.gate)
    this.applier = new Applier(this.id, this.gate, this.random, context.observer, context.step)
    const random = seeded(Math.floor(this.random() * 2 ** 32))
    const makeDisk = (): MachineDisk => context.makeDisk(this.diskOwner(!this.isInUse), this.gate, random, { writeMs: this.calmWriteMs })
    const disk = makeDisk()
    this.otherDisks = context.otherGroups.map(makeDisk)
    this.disk = this.otherDisks.length === 0 ? disk : new SharedDisk(disk, this.otherDisks)
  }

  get calmWriteMs(): NumberRange {
    return this.context.conditions.calmWriteMs
  }

  /** The name of the present disk. */
  get incarnation(): Incarnation {
    return incarnationOf(this.ordinal, this.formerDisks)
  }

  /** A disk that is made to join knows no members. */
  private diskOwner(joins: boolean): DiskOwner {
    return { id: this.id, incarnation: this.incarnation, members: joins ? [] : this.members }
  }

  get raft(): Raft<unknown> | null {
    return this.running?.raft ?? null
  }

  get isUp(): boolean {
    return this.running !== null
  }

  start(): void {
    if (this.isUp || !this.isInUse) return
    const { clock, applier, gate } = this
    const { serve, conditions, observer } = this.context
    const { snapshotEvery, tuning, firstPriority } = conditions
    this.starts++
    this.suspendedAt = null
    this.crashAfterSteps = 0
    clock.restart(whole(this.random, clockBeginsAtMs))
    const options = {
      ...(this.ordinal === 1 ? { electionPriority: firstPriority } : {}),
      ...tuning,
      stateMachineVersion: this.release,
      id: this.id,
      network: this.joinNetwork(),
      storage: this.disk,
      scheduler: clock,
      random: seeded(Math.floor(this.random() * 2 ** 32)),
    }
    const running = serve({ options, snapshotEvery, applier, gate, observer })
    const { raft } = running
    this.running = running
    raft.inspect$.subscribe((step: Inspection) => this.stepped(step))
    raft.stopped$.subscribe((reason) => observer.attempt(() => this.stopped(raft, reason)))
    observer.note(`${this.id} starts`)
    running.start()
    const { electionPriority = 100, electionTimeoutMs = defaultTuning.electionTimeoutMs } = options
    this.others = this.context.otherGroups.map((group, i) => {
      const other = group.start(this.id, this.otherDisks[i]!, { scheduler: clock, electionPriority, electionTimeoutMs })
      // One process: if the disk stops one server, its supervisor starts all anew.
      other.stopped$.subscribe(({ _tag }) => {
        if (_tag !== 'Killed' && _tag !== 'Closed' && this.raft === raft) observer.attempt(() => raft.kill())
      })
      return other
    })
  }

  /**
   * With `tolerateSlowness`, all links are thin during the fault `slowLink`. A message with content then takes 0.7 s.
   */
  private joinNetwork(): Network {
    const { network, conditions, isClaimed } = this.context
    if (conditions.tuning.tolerateSlowness !== true) return network.join(this.id)
    return withThinLinks(network.join(this.id), {
      bytesPerMs: () => (isClaimed('slowLink') ? 125 : Infinity),
      sizeOf: (message) => (hasContent(message) ? 87_500 : 0),
      scheduler: this.gate,
    })
  }

  private stepped(step: Inspection): void {
    const { observer } = this.context
    if (observer.violation !== null) return
    observer.stepped(step)
    if (this.crashAfterSteps > 0 && --this.crashAfterSteps === 0) observer.attempt(() => this.crash('kept', this.downMs))
  }

  /**
   * Crashes. The disk keeps the part of the last write that `onCrash` says. The server is started again after a while.
   */
  crash(onCrash: DiskFaults['onCrash'], downMs: number): void {
    if (this.raft === null) return
    this.disk.setFaults({ onCrash })
    this.downMs = downMs
    this.raft.kill()
  }

  crashIn(ms: number, onCrash: DiskFaults['onCrash'], downMs: number): void {
    const startNumber = this.starts
    this.context.scheduler.schedule(() => {
      if (this.starts === startNumber) this.crash(onCrash, downMs)
    }, ms)
  }

  /** Crashes, and comes back under its name with an empty disk, which is made to join or as the first one was. */
  loseDisk(downMs: number, joins: boolean): void {
    this.crash('lost', downMs)
    this.formerDisks++
    this.disk.replace(this.diskOwner(joins))
  }

  /** A server begins here that is to join the cluster. It gets the newest release, which may be needed there. */
  enter(newest: number): void {
    this.isInUse = true
    if (this.release < newest) this.crash('kept', 1)
    this.release = newest
    this.start()
  }

  /** Its server was removed, and is stopped for good. The next one that begins here has an empty disk. */
  retire(): void {
    this.isInUse = false
    this.loseDisk(0, true)
  }

  /** Stops in good order, and is started again. */
  close(downMs: number): void {
    this.downMs = downMs
    this.raft?.close()
  }

  /** Stops in good order, and comes back with another release. */
  upgrade(release: number, downMs: number): void {
    this.release = release
    this.close(downMs)
  }

  stop(forMs: number): void {
    const { gate, id } = this
    const { scheduler, network } = this.context
    gate.stopUntil(scheduler.now() + forMs)
    network.hold(id)
    // Let messages in before the timers that are due at that time: sockets come first (see clock.ts).
    this.goingOn = scheduler.schedule(() => this.goOn(), forMs)
  }

  /** The machine is suspended: its clock stops too. */
  suspend(forMs: number): void {
    this.suspendedAt = this.clock.now()
    this.stop(forMs)
  }

  goOn(): void {
    this.goingOn?.unsubscribe()
    if (this.suspendedAt !== null) this.clock.wasSuspendedAt(this.suspendedAt)
    this.suspendedAt = null
    this.gate.stopUntil(0)
    this.context.network.release(this.id)
  }

  /** The number of messages that waited for a stopped process. */
  heldMessages(): number {
    return this.context.network.stats.held
  }

  heal(): void {
    this.crashAfterSteps = 0
    this.applier.answerMs = null
    this.clock.setRate(1)
    this.disk.onWrite = null
    this.disk.setFaults({ writeMs: this.calmWriteMs, hung: false, failing: false, full: false, onCrash: 'kept' })
    this.goOn()
    this.start()
  }

  private stopped(raft: Raft<unknown>, reason: StopReason): void {
    if (this.raft !== raft) return
    this.running = null
    for (const other of this.others) other.kill()
    this.context.observer.stopped(this.id, reason)
    const startNumber = this.starts
    this.context.scheduler.schedule(
      () => {
        if (this.starts === startNumber) this.start()
      },
      Math.max(reason._tag === 'StorageFailed' || reason._tag === 'StorageFull' ? afterFailureMs : 1, this.downMs),
    )
  }
}
