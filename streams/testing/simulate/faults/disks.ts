import { whole } from '../random.js'
import type { DiskFaults, MachineDisk } from '../machineDisk.js'
import { mayLoseDisk } from '../members.js'
import { type Fault, grown, type Target } from './fault.js'
import { oneRunning } from './processes.js'

/** The power fails during a write. The disk is made slow first, so that several writes gather. */
const powerLoss =
  (onCrash: 'lost' | 'torn'): Fault<Target>['begin'] =>
  (cluster, random) => {
    const server = oneRunning(cluster, random)
    const release = server === null ? null : cluster.claim(`disk ${server.id}`)
    if (server === null || release === null) return null
    const { disk } = server
    let before = whole(random, { min: 0, max: 3 })
    disk.setFaults({ writeMs: { min: 10, max: whole(random, { min: 10, max: 300 }) } })
    disk.onWrite = () => {
      if (before-- > 0) return
      disk.onWrite = null
      server.crashIn(whole(random, { min: 0, max: 9 }), onCrash, whole(random, { min: 20, max: 4_000 }))
    }
    return {
      what: `${server.id} loses power in the middle of a write, which is ${onCrash}`,
      hadEffect: grown(() => disk.stats[onCrash]),
      end: () => {
        disk.onWrite = null
        disk.setFaults({ writeMs: server.calmWriteMs })
        release()
      },
    }
  }

/** A fault of one disk, until it is over. */
const disk =
  (what: string, count: keyof MachineDisk['stats'], faults: (random: () => number) => Partial<DiskFaults>): Fault<Target>['begin'] =>
  (cluster, random) => {
    const server = oneRunning(cluster, random)
    const release = server === null ? null : cluster.claim(`disk ${server.id}`)
    if (server === null || release === null) return null
    server.disk.setFaults(faults(random))
    return {
      what: `the disk of ${server.id} ${what}`,
      hadEffect: grown(() => server.disk.stats[count]),
      end: () => {
        server.disk.setFaults({ writeMs: server.calmWriteMs, hung: false, failing: false, full: false })
        release()
      },
    }
  }

/**
 * A disk is lost, and an empty one replaces it under the old name. The server does not vote until it is admitted again.
 */
const emptyDisk: Fault['begin'] = (cluster, random) => {
  const server = oneRunning(cluster, random)
  const release = server === null ? null : cluster.claim(`disk ${server.id}`)
  if (server === null || release === null) return null
  release()
  if (!mayLoseDisk(cluster, server)) return null
  server.loseDisk(whole(random, { min: 20, max: 4_000 }), random() < 0.5)
  return { what: `the disk of ${server.id} is lost, and an empty one takes its place`, hadEffect: () => true, end: () => undefined }
}

export const diskFaults = {
  powerLoss: { weight: 3, forMs: { min: 500, max: 2_000 }, begin: powerLoss('lost') },
  tornWrite: { weight: 3, forMs: { min: 500, max: 2_000 }, begin: powerLoss('torn') },
  slowDisk: {
    weight: 3,
    forMs: { min: 500, max: 8_000 },
    begin: disk('is slow', 'slowed', (random) => ({ writeMs: { min: 1, max: whole(random, { min: 20, max: 1_000 }) } })),
  },
  hungDisk: { weight: 2, forMs: { min: 500, max: 8_000 }, begin: disk('hangs', 'hung', () => ({ hung: true })) },
  failingDisk: { weight: 2, forMs: { min: 200, max: 1_000 }, begin: disk('fails', 'failed', () => ({ failing: true })) },
  emptyDisk: { weight: 1, forMs: { min: 1, max: 10 }, begin: emptyDisk },
  fullDisk: { weight: 1, forMs: { min: 200, max: 3_000 }, begin: disk('is full', 'refused', () => ({ full: true })) },
} satisfies Readonly<Record<string, Fault>>
