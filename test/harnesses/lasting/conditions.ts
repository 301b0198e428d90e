import { tap, timer } from 'rxjs'
import type { MemoryNetwork } from '../../../streams/network/memory/memoryNetwork.js'
import type { DiskFaults } from '../../../streams/testing/simulate/machineDisk.js'
import { type Kind, type Release, rightPrice } from './application.js'
import type { Host } from './host.js'

/* Each row of these tables gets its scenes. A row says what its cause makes impossible, and never asks the product. */

/** The part of the stage that a fault may need beside its host. */
interface Around {
  readonly cluster: { readonly hosts: ReadonlyArray<Host> }
  readonly customers: { load(hosts: ReadonlyArray<Host>, bytes: number): void; endLoads(): void }
}

/** A lasting fault of one replica. Its parts take effect in the order in which they stand here. */
export interface Condition {
  /** Default: both kinds. */
  readonly only?: Kind
  /** `work`: the replica can still lead and serve. `storage`: it only votes and stores the log. */
  readonly leaves: 'work' | 'storage' | 'nothing'
  /** Its pairs also have it at all replicas, or only so. Default: they have it at one replica. */
  readonly atAll?: 'too' | 'only'
  /** True if it has no scene without reports, which drops the notices of lags and take-overs too. */
  readonly needsNotices?: boolean
  /** True if only the other replicas can take the lead from it, because it cannot hand over. */
  readonly holdsLead?: boolean
  /** The further time for a command or a read. */
  readonly slowsByMs?: number
  /** The time in which the lead must come to rest, if the manual allows more than the usual time. */
  readonly settlesInMs?: number
  /** The replica has these options throughout the scene. */
  readonly options?: Release
  /** The replica restarts with this program, and at the end with the usual one. */
  readonly release?: Release
  /** A cause that only a working cluster can notice. The other faults of the scene wait until it has. */
  readonly prepare?: (host: Host) => void
  readonly isNoticed?: (host: Host) => boolean
  readonly begin?: (host: Host, around: Around) => void
  readonly end?: (host: Host, around: Around) => void
  /** True if a replica learns of it only when it leads, so that the failure tolerance may count on that replica. */
  readonly showsOnlyAtLeader?: boolean
  /** True if the replica is gone, and the operator starts it at the end. */
  readonly stops?: boolean
  /** True if a write does not return. The replica cannot close before it does, because it must keep its lock. */
  readonly holdsWrites?: boolean
}

/** A lasting fault of the link between two replicas. */
export interface LinkCondition {
  readonly carriesMessages: boolean
  readonly begin: (network: MemoryNetwork, a: string, b: string) => void
}

const hourMs = 3_600_000

/** Each replica is wrong in its own way. Two that were wrong in the same way would be the majority. */
const numberOf = ({ id }: Host): number => Number(id.slice(1))

const ofDisk = (fault: keyof DiskFaults): Condition => ({
  leaves: 'nothing',
  begin: ({ disk }) => disk.setFaults({ [fault]: true }),
  end: ({ disk }) => disk.setFaults({ [fault]: false }),
})

const damagedMemory: Omit<Condition, 'leaves'> = {
  only: 'store',
  prepare: (host) => host.shop?.memory?.overwritePrice(numberOf(host)),
  isNoticed: ({ shop }) => shop?.memory?.isDisputed() === true,
  end: ({ shop }) => shop?.memory?.overwritePrice(rightPrice),
}

const turnMs = 600

/** The other replicas take orders of 1.6 Mbit/s, which it would have to send over links of 1 Mbit/s if it led. */
const thinUplink: Condition = {
  leaves: 'storage',
  holdsLead: true,
  needsNotices: true,
  begin: (thin, { cluster, customers }) => {
    const others = cluster.hosts.filter((host) => host !== thin)
    for (const host of others) host.megabitsFrom.set(thin.id, 1)
    customers.load(others, 50_000)
  },
  end: ({ id }, { cluster, customers }) => {
    for (const host of cluster.hosts) host.megabitsFrom.delete(id)
    customers.endLoads()
  },
}

const pieceMs = 170

/** It follows the lead, and computes in pieces that are too short to cause an election. */
const longJob: Condition = {
  leaves: 'work',
  atAll: 'only',
  needsNotices: true,
  slowsByMs: 12 * pieceMs,
  begin: (host) =>
    host.use(({ replica }, { scheduler }) => {
      const pieces$ = timer(2_500, pieceMs + 10, scheduler).pipe(tap(() => host.block(pieceMs)))
      host.job = replica.whileLeading(pieces$).subscribe()
    }),
  end: (host) => host.use(() => host.job.unsubscribe()),
}

export const conditions: Readonly<Record<string, Condition>> = {
  fullDisk: ofDisk('full'),
  noRoomForSnapshot: {
    leaves: 'work',
    options: { snapshots: { everyEntries: 20 } }, // A snapshot waits for as many entries again.
    begin: (host) => (host.hasRoomForSnapshots = false),
    end: (host) => (host.hasRoomForSnapshots = true),
  },
  noDescriptors: { leaves: 'nothing', begin: (host) => (host.hasDescriptors = false), end: (host) => (host.hasDescriptors = true) },
  stalledDisk: { ...ofDisk('hung'), holdsWrites: true },
  slowDisk: { leaves: 'work', begin: (host) => host.setSyncMs(350), end: (host) => host.setSyncMs(null) },
  hungMachine: {
    leaves: 'storage',
    settlesInMs: 45_000,
    begin: ({ isApplying$ }) => isApplying$.next(false),
    end: ({ isApplying$ }) => isApplying$.next(true),
  },
  wrongClock: {
    only: 'store',
    leaves: 'storage',
    begin: (host) => (host.clockErrorMs = numberOf(host) * hourMs),
    end: (host) => (host.clockErrorMs = 0),
  },
  outvoted: { ...damagedMemory, leaves: 'storage' },
  unreadable: { only: 'scan', leaves: 'storage', release: { codec: 'unreadable' } },
  unwritable: { only: 'scan', leaves: 'storage', release: { codec: 'erasing' }, showsOnlyAtLeader: true },
  missingSlices: { only: 'store', leaves: 'storage', release: { lacksSlice: true } },
  busy: {
    leaves: 'work',
    atAll: 'too',
    needsNotices: true,
    slowsByMs: 12 * turnMs,
    begin: (host) => host.setTurnMs(turnMs),
    end: (host) => host.setTurnMs(null),
  },
  pausedOnce: { leaves: 'work', atAll: 'too', needsNotices: true, begin: (host) => setTimeout(() => host.pause(6_000), 4_000) },
  thinUplink,
  longJob,
  leases: { leaves: 'work', atAll: 'only', needsNotices: true, options: { leases: { maxClockDrift: 0.1 } } },
  closing: { leaves: 'nothing', stops: true, begin: (host) => host.use(({ replica }) => replica.close()) },
  dead: { leaves: 'nothing', stops: true, begin: (host) => host.kill() },
}

/** Gives the link a round trip of 400 ms. */
export const moveApart: LinkCondition['begin'] = (network, a, b) => {
  network.slow(a, b, { min: 200, max: 200 })
  network.slow(b, a, { min: 200, max: 200 })
}

export const linkConditions: Readonly<Record<string, LinkCondition>> = {
  cut: { carriesMessages: false, begin: (network, a, b) => network.cut(a, b) },
  far: { carriesMessages: true, begin: moveApart },
}
