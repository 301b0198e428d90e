import type { Subscription } from 'rxjs'
import { namesIn } from '../../../src/options/names.js'
import { known } from '../../../src/options/given.js'
import type { FileSystem } from '../../storage/disk/fileSystem.js'
import type { SimulatedDirectory } from '../../storage/simulated/simulatedDirectory.js'
import { type DiskCall, type Fate, SimulatedFiles } from '../../storage/simulated/simulatedFiles.js'
import type { Gate } from './gate.js'
import type { DiskFaults } from './machineDisk.js'
import { whole } from './random.js'

/** A call that the disk has not answered yet. */
interface InFlight {
  readonly call: DiskCall
  /** Rings when it is done. Null while the disk hangs. */
  timer: Subscription | null
}

/**
 * A disk under a file system. It answers each call in virtual time. A crash ends all calls in flight; a loss of power
 * also takes what was not synced.
 */
export class SimulatedDisk {
  readonly stats = { slowed: 0, hung: 0, failed: 0, refused: 0, kept: 0, lost: 0, torn: 0 }
  onWrite: (() => void) | null = null
  protected readonly hasDsync: boolean
  private faults: DiskFaults
  private readonly inFlight = new Set<InFlight>()

  constructor(
    protected readonly gate: Gate,
    protected readonly random: () => number,
    faults: Partial<DiskFaults>,
  ) {
    this.faults = withFaults({ writeMs: { min: 0, max: 0 }, hung: false, failing: false, full: false, onCrash: 'kept' }, faults)
    this.hasDsync = random() < 0.5
  }

  setFaults(changed: Partial<DiskFaults>): void {
    this.faults = withFaults(this.faults, changed)
    if (this.faults.hung) return
    for (const each of this.inFlight) each.timer ??= this.finishIn(each, 1)
  }

  /** The files of a directory, for one process. Its calls reach the disk only while it is alive. */
  mount(directory: SimulatedDirectory, process: { readonly isAlive: boolean } = { isAlive: true }): FileSystem {
    return new SimulatedFiles(directory, this.hasDsync, (call) => process.isAlive && this.begin(call)).fileSystem
  }

  /** The process has ended, and perhaps the power has failed. */
  crash(directory: SimulatedDirectory): void {
    const { onCrash } = this.faults
    const writes = [...this.inFlight].filter(({ call }) => call.kind !== 'other')
    for (const { timer } of this.inFlight) timer?.unsubscribe()
    this.inFlight.clear()
    if (writes.length > 0) this.stats[onCrash]++
    if (onCrash !== 'lost') for (const { call } of writes) call.perform('killed')
    if (onCrash !== 'kept') directory.losePower(() => onCrash === 'torn' && this.random() < 0.5, this.random)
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
}

const withFaults = (faults: DiskFaults, changed: Partial<DiskFaults>): DiskFaults => ({ ...faults, ...known(changed, namesIn(faults)) })
