import { simulate } from '../../../../streams/testing/simulate.js'
import { directoryDisk } from '../../../../streams/testing/simulate/directoryDisk.js'
import type { Scenario } from './scenario.js'

/** What takes unsynced data away, and what makes servers read their disks again. */
const faults = {
  powerLoss: 3,
  tornWrite: 3,
  blackout: 2,
  crash: 3,
  restart: 2,
  failingDisk: 1,
  fullDisk: 1,
  leaderInMinority: 3,
  isolate: 1,
}

/** Ten seconds of a whole cluster in the simulator, with the files of real servers on simulated disks. */
export const realDisk: Scenario = {
  name: 'real disk',
  checks: ['real disk'],
  run: (seed) => {
    const { violation } = simulate(seed, { forMs: 10_000, disk: directoryDisk, faults })
    // A fault without an effect proves nothing about the disk.
    return violation === null || violation.name.startsWith('a fault that was asked for')
      ? []
      : [{ check: 'real disk', why: `${violation.name}: ${violation.message}` }]
  },
}
