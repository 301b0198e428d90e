import { BehaviorSubject, type Subject, type SchedulerLike } from 'rxjs'
import type { NodeId } from '../../../../../src/raft/ids.js'
import type { Server } from '../../../../../src/raft/state/server.js'
import { present } from '../../../../base/rx/present.js'
import type { ReplicaOptions } from '../../../../replica/options.js'
import type { Autopilot } from '../../../../replica/autopilot/autopilot.js'
import { OpenError } from '../../../../replica/replica.js'
import type { MemoryNetwork } from '../../../../network/memory/memoryNetwork.js'
import type { StopReason } from '../../../../server/life/stopReason.js'
import type { Store } from '../../createStore.js'
import { internalsOfStore } from '../../internals.js'
import type { State } from '../../../../../src/values/state.js'
import type { TargetMachine } from '../../../../testing/simulate/faults/fault.js'
import type { Gate } from '../../../../testing/simulate/gate.js'
import type { DiskFaults } from '../../../../testing/simulate/machineDisk.js'
import { MonotonicClock } from '../../../../testing/simulate/monotonicClock.js'
import { SimulatedDisk } from '../../../../testing/simulate/simulatedDisk.js'
import type { AnySlices, SimulatedRelease } from '../application.js'
import { falseReadiness } from '../checks/readiness.js'
import type { StoreChecks } from '../checks/checks.js'
import { Process, ProcessGate, randomFor } from '../../../../testing/runtime/process.js'
import type { Bucket } from './bucket.js'
import { EventLoop } from './eventLoop.js'
import { SimulatedPort } from './port.js'
import { openSimulated, type SimulatedReplica } from './replica.js'
import { emptyVolume } from './volume.js'
import type { StoreRun } from '../story.js'

/** A replica that is open. */
export interface Running {
  readonly host: NodeId
  readonly process: Process
  readonly store: SimulatedReplica
}

export interface Proposal {
  readonly machine: AppMachine
  readonly command: Uint8Array
}

/** The process of a replica, also while it opens. */
interface Started {
  readonly process: Process
  /** Those of both timelines. */
  readonly gates: ReadonlyArray<Gate>
  readonly clocks: ReadonlyArray<MonotonicClock>
}

interface Surroundings {
  readonly run: StoreRun
  readonly operator: Process
  readonly network: MemoryNetwork
  readonly observer: { unreachable: number }
  readonly bucket: Bucket
  readonly checks: StoreChecks
  readonly opened$: Subject<Running>
  readonly proposing$: Subject<Proposal>
  readonly app: SimulatedRelease<AnySlices>
  hasWrongCode(machine: AppMachine): boolean
}

const restartMs = 100

/** A host with its disk and its clock, and a supervisor that starts its replica again. */
export class AppMachine implements TargetMachine {
  readonly calmWriteMs = { min: 1, max: 4 }
  readonly gate: Gate
  readonly disk: SimulatedDisk
  readonly loop: EventLoop
  readonly clock = { moved: 0, setRate: (rate: number): void => this.setRate(rate) }
  /** While it is false, the state machine gets no entry. */
  readonly isApplying$ = new BehaviorSubject(true)
  volume = emptyVolume()
  running: Running | null = null
  /** The last state of its Raft server; null unless it is open. */
  server: Server | null = null
  /** False while the operator does not want it to run. Then it may also stop by itself. */
  isInUse = true
  starts = 0
  crashAfterSteps = 0
  downMs = restartMs
  clockErrorMs = 0
  /** The options in which its next replica differs from the others. */
  options: Partial<ReplicaOptions> = {}
  /** `rxraft found` at its last replica. */
  found: Autopilot['found'] | null = null
  private readonly random: () => number
  private started: Started | null = null

  /** `id` names the host, and `name` its replica. */
  constructor(
    readonly id: NodeId,
    readonly name: NodeId,
    public release: SimulatedRelease<AnySlices>,
    private readonly around: Surroundings,
  ) {
    this.random = randomFor(around.run.seed, `machine ${id}`)
    this.gate = new ProcessGate(around.run.time.protocol, (work) => this.started?.process.enter(work))
    this.disk = new SimulatedDisk(this.gate, this.random, { writeMs: this.calmWriteMs })
    this.loop = new EventLoop(id, around, () => [this.gate, ...(this.started?.gates ?? [])])
  }

  get isUp(): boolean {
    return this.started !== null
  }

  get isClosing(): boolean {
    return this.running !== null && internalsOfStore(this.running.store).isClosing$.value
  }

  /** The answer of `/readyz`; null if it is ready. */
  whyNotReady(): string | null {
    return this.running === null || this.gate.isStopped ? `${this.id} does not answer.` : this.running.store.health().reason
  }

  start(): void {
    if (this.isUp) return
    const { id: host, name: id, release, options, volume, disk, random, around, isApplying$ } = this
    const process = new Process(host, around.run, { start: ++this.starts, clockErrorMs: () => this.clockErrorMs })
    const gate = new ProcessGate(around.run.time.protocol, process.enter)
    const scheduler = new MonotonicClock(gate)
    this.crashAfterSteps = 0
    this.downMs = restartMs
    this.started = { process, gates: [gate, process.gate], clocks: [scheduler, process.clock] }
    process.lifetime.add(() => disk.crash(volume.directory))
    process.enter(() => {
      const port = new SimulatedPort(id, host, process, scheduler, around)
      const fileSystem = disk.mount(volume.directory, process)
      const sink = around.bucket.connect(process, around.checks.history)
      const watch = (store: Store<State>): void => this.supervise(process, store)
      const beforeProposal = (command: Uint8Array): void => around.proposing$.next({ machine: this, command })
      const hooks = { watch, beforeProposal, takeFound: (found: Autopilot['found']): void => void (this.found = found) }
      openSimulated({ id, release, options, process, scheduler, port, fileSystem, sink, random, isApplying$, ...hooks }).then(
        (store) => process.enter(() => this.opened({ host, process, store }, scheduler)),
        (error: unknown) => error instanceof OpenError || process.threw(error), // The supervisor has its reason.
      )
    })
  }

  crash(onCrash: DiskFaults['onCrash'], downMs: number): void {
    const { started, starts } = this
    if (started === null) return
    this.started = this.running = this.server = null
    this.disk.setFaults({ onCrash })
    started.process.end()
    this.goOn()
    this.around.operator.after(downMs, () => this.isInUse && this.starts === starts && this.start())
  }

  crashIn(ms: number, onCrash: DiskFaults['onCrash'], downMs: number): void {
    const { starts } = this
    this.around.operator.after(ms, () => this.starts === starts && this.crash(onCrash, downMs))
  }

  /** SIGTERM. A replica that is not open yet has no handler for it. */
  close(downMs: number): void {
    const { running } = this
    this.downMs = downMs
    if (running === null) this.crash('kept', downMs)
    else running.process.after(0, () => void running.store.close())
  }

  /** Kills the replica. The next one finds an empty volume. */
  wipe(): void {
    this.crash('lost', restartMs)
    this.volume = emptyVolume()
  }

  stop(forMs: number): void {
    this.loop.block(forMs)
  }

  suspend(forMs: number): void {
    const block = this.loop.block(forMs)
    for (const clock of this.started!.clocks) block.add(clock.wasSuspendedAt.bind(clock, clock.now()))
  }

  goOn(): void {
    this.loop.goOn()
  }

  heldMessages(): number {
    return this.around.network.stats.held
  }

  private setRate(rate: number): void {
    for (const clock of this.started?.clocks ?? []) clock.setRate(rate)
    this.started?.process.clock.schedule(() => this.clock.moved++, 10)
  }

  private supervise(process: Process, store: Store<State>): void {
    const { run, checks } = this.around
    checks.watchStore(store, this.volume.reader, process)
    // Raft's checkers know one server under each name, so they do not see a copy.
    if (this.id === this.name) checks.watchRaft(store, process)
    store.raft.inspect$.pipe(process.whileAlive()).subscribe((step) => {
      run.time.wake()
      run.inspect?.(step, run.time.now)
      if (this.crashAfterSteps > 0 && --this.crashAfterSteps === 0) this.crash('kept', this.downMs)
    })
    store.raft.role$.subscribe((role) => role === 'Leader' && run.story.tell(this.id, 'leads'))
    store.stopped$.subscribe((reason) => process.after(0, () => this.exit(reason)))
  }

  private opened(running: Running, scheduler: SchedulerLike): void {
    const { process, store } = running
    const { run, checks } = this.around
    /** The calls of a store that stops are rejected, and its process ends anyway. */
    const error = (thrown: unknown): void => {
      if (present(store.raft.stopped$) === null) process.threw(thrown)
    }
    this.running = running
    store.raft.state$.pipe(process.whileAlive()).subscribe((server) => (this.server = server))
    falseReadiness(store, checks.history, scheduler).subscribe((why) => run.story.fail('members', why))
    this.around.opened$.next(running)
    process.follow(this.release.replica?.(store), error)
  }

  private exit(reason: StopReason): void {
    const isExpected =
      reason._tag === 'StorageFailed' || reason._tag === 'StorageFull' || (reason._tag === 'NetworkFailed' && !this.isInUse)
    if ('message' in reason && this.around.hasWrongCode(this)) this.release = this.around.app
    else if ('message' in reason && !isExpected)
      this.around.run.story.fail('no throw', `${this.id} has stopped. ${reason.message}`, 'cause' in reason ? reason.cause : undefined)
    this.crash('kept', this.downMs)
  }
}
