import { map, Observable, tap } from 'rxjs'
import { votersOnly } from '../../../src/raft/state/configuration.js'
import { bootstrap } from '../../storage/disk/bootstrap.js'
import { bootstrapToJoin } from '../../storage/disk/bootstrapToJoin.js'
import { diskStorage, type OpenDisk } from '../../storage/disk/diskStorage.js'
import { SimulatedDirectory } from '../../storage/simulated/simulatedDirectory.js'
import { SimulatedFiles, simulatedPath } from '../../storage/simulated/simulatedFiles.js'
import type { OpenStorage } from '../../storage/storage.js'
import { atOnce, decayed } from './decay.js'
import { oneOf } from './random.js'
import type { Gate } from './gate.js'
import type { DiskFaults, DiskOwner, MachineDisk, MakeDisk } from './machineDisk.js'
import { SimulatedDisk } from './simulatedDisk.js'

/** Small sizes: a run of a minute has many segments, and files that grow. */
const segmentSizes = [1, 2_000, 20_000]
const growths = [1, 600, 4_096]

/** The data directory of `diskStorage` on a simulated disk. */
class DirectoryDisk extends SimulatedDisk implements MachineDisk {
  onClose: (() => void) | null = null
  private directory = new SimulatedDirectory()
  private readonly sizes: { readonly segmentBytes: number; readonly growBytes: number }

  constructor(owner: DiskOwner, gate: Gate, random: () => number, faults: Partial<DiskFaults>) {
    super(gate, random, faults)
    this.sizes = { segmentBytes: oneOf(random, segmentSizes), growBytes: oneOf(random, growths) }
    this.replace(owner)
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
      const fileSystem = this.mount(this.directory)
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
        this.crash(this.directory)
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
