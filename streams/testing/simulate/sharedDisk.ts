import type { ObservableInput } from 'rxjs'
import type { OpenStorage } from '../../storage/storage.js'
import type { DiskFaults, DiskOwner, MachineDisk } from './machineDisk.js'

/**
 * The disk of a machine that runs several groups: what strikes one of them strikes all. By itself it is the first's.
 */
export class SharedDisk implements MachineDisk {
  constructor(
    private readonly first: MachineDisk,
    readonly others: ReadonlyArray<MachineDisk>,
  ) {}

  get stats(): MachineDisk['stats'] {
    return this.first.stats
  }

  get onWrite(): MachineDisk['onWrite'] {
    return this.first.onWrite
  }

  set onWrite(call: MachineDisk['onWrite']) {
    this.first.onWrite = call
  }

  get onClose(): MachineDisk['onClose'] {
    return this.first.onClose
  }

  set onClose(call: MachineDisk['onClose']) {
    this.first.onClose = call
  }

  open(): ObservableInput<OpenStorage> {
    return this.first.open()
  }

  setFaults(changed: Partial<DiskFaults>): void {
    for (const disk of [this.first, ...this.others]) disk.setFaults(changed)
  }

  replace(owner: DiskOwner): void {
    for (const disk of [this.first, ...this.others]) disk.replace(owner)
  }
}
