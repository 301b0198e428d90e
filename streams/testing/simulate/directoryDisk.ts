import { map, Observable, type Subscription, tap } from 'rxjs'
import { votersOnly } from '../../../src/raft/state/configuration.js'
import { bootstrap } from '../../raft/storage/disk/bootstrap.js'
import { bootstrapToJoin } from '../../raft/storage/disk/bootstrapToJoin.js'
import { diskStorage, type OpenDisk } from '../../raft/storage/disk/diskStorage.js'
import { SimulatedDirectory } from '../../raft/storage/simulated/simulatedDirectory.js'
import { type DiskCall, type Fate, SimulatedFiles, simulatedPath } from '../../raft/storage/simulated/simulatedFiles.js'
import type { OpenStorage } from '../../raft/storage/storage.js'
import { atOnce, decayed } from './decay.js'
import { oneOf, whole } from './random.js'
import type { Gate } from './gate.js'
import type { DiskFaults, DiskOwner, MachineDisk, MakeDisk } from './machineDisk.js'

/** A call that the disk has not answered yet. */
interface InFlight {
  readonly call: DiskCall
  /** Rings when it is done. Null while the disk hangs. */
  timer: Subscription | null
}

/** Small sizes: a run of a minute has many segments, and files that grow. */
const segmentSizes = [1, 2_000, 20_000]
const growths = [1, 600, 4_096]

/**
 * The data directory of `diskStorage` on a simulated disk. Each call of the file system is answered in virtual time. A
 * crash ends all calls in flight; a loss of power also takes what was not synced.
 */
class DirectoryDisk implements MachineDisk {
  readonly stats = { slowed: 0, hung: 0, failed: 0, refused: 0, kept: 0, lost: 0, torn: 0 }
  onWrite: (() => void) | null = null
  onClose: (() => void) | null = null
  private faults: DiskFaults
  private directory = new SimulatedDirectory()
  private readonly inFlight = new Set<InFlight>()
  private readonly hasDsync: boolean
  private readonly sizes: { readonly segmentBytes: number; readonly growBytes: number }

  constructor(
    owner: DiskOwner,
    private readonly gate: Gate,
    private readonly random: () => number,
    faults: Partial<DiskFaults>,
  ) {
    this.faults = { writeMs: { min: 0, max: 0 }, hung: false, failing: false, full: false, onCrash: 'kept', ...faults }
    this.hasDsync = random() < 0.5
    this.sizes = { segmentBytes: oneOf(random, segmentSizes), growBytes: oneOf(random, growths) }
    this.replace(owner)
  }

  setFaults(changed: Partial<DiskFaults>): void {
    this.faults = { ...this.faults, ...changed }
    if (this.faults.hung) return
    for (const each of this.inFlight) each.timer ??= this.finishIn(each, 1)
  }

  /** The directory is made at once, before the server begins. */
  replace({ id, incarnation, members }: DiskOwner): void {
    this.directory = new SimulatedDirectory()
    const { fileSystem } = new SimulatedFiles(this.directory, this.hasDsync, atOnce)
    const names = { id, clusterId: 'simulated', incarnation }
    const made$ =
      members.length === 0
        ? bootstrapToJoin(simulatedPath, names, fileSystem)
        : bootstrap(simulatedPath, { ...names, configuration: votersOnly(members) }, fileSystem)
    made$.subscribe()
  }

  open(): Observable<OpenStorage> {
    return new Observable((subscriber) => {
      const { fileSystem } = new SimulatedFiles(this.directory, this.hasDsync, (call) => this.begin(call))
      const nonce = this.nonce()
      const faultsBefore = this.faultCount
      const opened = diskStorage(simulatedPath, { ...this.sizes, fileSystem, scheduler: this.gate })
        .open()
        .pipe(
          map((open: OpenDisk): OpenStorage => ({ ...open, run: () => ({ ...open.run!(), nonce }) })),
          // Closed in good order: everything is marked as durable.
          tap({ complete: () => this.faultCount === faultsBefore && this.age() }),
        )
        .subscribe(subscriber)
      return () => {
        opened.unsubscribe()
        this.crash()
      }
    })
  }

  /** How many calls failed. */
  private get faultCount(): number {
    return this.stats.failed + this.stats.refused
  }

  private age(): void {
    const copy = this.directory.copy()
    this.gate.schedule(() => {
      decayed(copy, this.random)
      this.onClose?.()
    })
  }

  flipBit(): boolean {
    const aged = decayed(this.directory, this.random)
    if (aged !== null) this.directory = aged
    return aged !== null
  }

  /** A run of the real storage has a random nonce. Here it comes from the seed. */
  private nonce(): string {
    return Array.from({ length: 4 }, () =>
      Math.floor(this.random() * 2 ** 32)
        .toString(16)
        .padStart(8, '0'),
    ).join('')
  }

  private begin(call: DiskCall): void {
    const { writeMs, hung } = this.faults
    const each: InFlight = { call, timer: null }
    this.inFlight.add(each)
    const takesMs = call.kind === 'sync' ? whole(this.random, writeMs) : 0
    if (call.kind === 'other' || !hung) each.timer = this.finishIn(each, takesMs)
    else this.stats.hung++
    if (takesMs > 0) this.stats.slowed++
    if (takesMs > 0 || each.timer === null) this.onWrite?.()
  }

  private finishIn(each: InFlight, ms: number): Subscription {
    return this.gate.schedule(() => {
      this.inFlight.delete(each)
      const { error, answer } = each.call.perform(this.fateOf(each.call))
      if (error === 'EIO') this.stats.failed++
      if (error === 'ENOSPC') this.stats.refused++
      answer()
    }, ms)
  }

  private fateOf({ kind }: DiskCall): Fate {
    const { failing, full } = this.faults
    if (kind === 'other') return 'done'
    return failing ? 'failed' : full ? 'full' : 'done'
  }

  /** The process has ended, and perhaps the power has failed. */
  private crash(): void {
    const { onCrash } = this.faults
    const writes = [...this.inFlight].filter(({ call }) => call.kind !== 'other')
    for (const { timer } of this.inFlight) timer?.unsubscribe()
    this.inFlight.clear()
    if (writes.length > 0) this.stats[onCrash]++
    if (onCrash !== 'lost') for (const { call } of writes) call.perform('killed')
    if (onCrash !== 'kept') this.directory.losePower(() => onCrash === 'torn' && this.random() < 0.5, this.random)
  }
}

/**
 * A value for the option `disk` of `simulate`. The servers then keep their data as `diskStorage` does, on simulated
 * disks. When the power fails, these lose what was not synced.
 *
 * @example
 * import { simulate } from 'rxraft/testing'
 *
 * const { violation } = simulate(7, { servers: 3, disk: directoryDisk })
 */
export const directoryDisk: MakeDisk = (owner, gate, random, faults) => new DirectoryDisk(owner, gate, random, faults)
