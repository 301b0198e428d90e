import type { networkFaults } from '../../../testing/simulate/faults/network.js'
import type { Time } from '../../../../src/options/time.js'

/**
 * The faults of `simulateStore`, and the actions of its simulated operator. `FaultName` explains those that `simulate`
 * has too.
 *
 *  - The network: `drop`, `duplicate`, `reorder`, `delay`, `slowLink`, `reset`, `isolate`, `oneWayCut`, `bridge`,
 *    `majorityRing`, `quorumHub`, `leaderInMinority` and `leaderInMajority`.
 *  - Processes: `crash`, `crashInStep`, `crashMajority`, `blackout`, `restart`, `pause`, `suspend` and `stall`.
 *    `longTurns` gives one, two or all replicas turns of 150 to 1,000 ms.
 *  - Disks: `powerLoss`, `tornWrite`, `slowDisk`, `hungDisk`, `failingDisk` and `fullDisk`.
 *  - Leaders: a leader is killed, cut off or paused, or hands over. `afterReducing` does that before it proposes its
 *    changes, and `betweenParts` within a change that is larger than `maxCommandBytes`.
 *  - Clocks: `clockRate` changes the speed of timers. `wrongClock` shifts a wall clock, and `wrongLeaderClock` a
 *    leader's wall clock.
 *  - The archive: `failingSink`, `hungSink` and `lossySink`.
 *  - Jobs: `slowJob` adds a job that blocks its replica. That job must finish, and may be started twice.
 *  - Pages: `offline`, `reload`, `slowPage`, `hungDatabase`, `closedDatabase`, `silentSocket`, `missingToken`,
 *    `otherToken`, `secondTab` and `logout`. `sleep` freezes a page and expires all sessions, as hours would.
 *    `flakyPage` resets connections, so that retries overtake first tries. `longIsolation` cuts off a replica that
 *    still receives pages.
 *
 * The operator does one thing at a time, and moves on when all replicas are ready:
 *
 *  - `transfer` moves the leadership, and `slowSuccessor` does so while a follower applies nothing.
 *  - `cleanStop` closes a replica that has a command in flight, and `rollingRestart` restarts each replica with
 *    `close()`.
 *  - `deploy` restarts each replica with your release. It may first try a manual activation or a faulty migration, and
 *    roll back. Afterwards it may start a replica with an edited migration, which must stop.
 *  - `emptyDisk` gives one replica an empty volume, and `replaceMachines` each in turn.
 *  - `flippedBit` restarts a replica with one wrong bit, and empties the volume if the replica refuses it.
 *  - `scale` goes from three replicas to five, or back. `removeServer` removes a member, and later lets it join with an
 *    empty volume. `clone` starts a second process on a copy of a volume.
 *  - `restore` and `recover` start a new history. The built-in rules hold within each history.
 */
export type StoreFaultName =
  | keyof typeof networkFaults
  | ('crash' | 'crashInStep' | 'crashMajority' | 'blackout' | 'restart' | 'pause' | 'suspend' | 'stall' | 'longTurns' | 'longIsolation')
  | ('powerLoss' | 'tornWrite' | 'slowDisk' | 'hungDisk' | 'failingDisk' | 'fullDisk' | 'emptyDisk' | 'flippedBit')
  | ('afterReducing' | 'betweenParts')
  | ('clockRate' | 'wrongClock' | 'wrongLeaderClock' | 'slowJob')
  | ('offline' | 'flakyPage' | 'reload' | 'slowPage' | 'hungDatabase' | 'closedDatabase')
  | ('silentSocket' | 'sleep' | 'missingToken' | 'otherToken' | 'secondTab' | 'logout')
  | ('transfer' | 'rollingRestart' | 'replaceMachines' | 'scale' | 'removeServer' | 'clone' | 'deploy' | 'restore' | 'recover')
  | ('cleanStop' | 'slowSuccessor')
  | ('failingSink' | 'hungSink' | 'lossySink')

/** A fault of a run, with the time of its beginning, its length, and the seed of its details. */
export type PlannedStoreFault = readonly [name: StoreFaultName, atMs: number, forMs: number, seed: number]

/** The options of `simulateStore`. All times are simulated. */
export interface SimulateStoreOptions {
  /** The number of replicas at first, 3 to 7. Default 3. */
  readonly replicas?: number
  /** For how long the simulation starts new faults and visits. Default 30,000. */
  readonly durationMs?: number
  /** Only these faults. Default: the seed chooses among all but `restore` and `recover`. */
  readonly faults?: ReadonlyArray<StoreFaultName>
  /** True: the seed may also choose `restore` and `recover`, which lose acknowledged commands. Default false. */
  readonly disasters?: boolean
  /** The maximum number of visits of each user, or such numbers by the names of users. Default: no limit. */
  readonly visits?: number | Readonly<Record<string, number>>
  /** The longest pause before a visit. Default 1,000. */
  readonly pauseMs?: number
  /** A time without faults and users that passes before `eventually` is asked. Default 0. */
  readonly idleMs?: number
  /** How long the last visits may take, and then `eventually`. Default 3,600,000: an hour. */
  readonly eventuallyMs?: number
  /**
   * The wall clock at the beginning: milliseconds since 1970, a `Date` or an `Instant`. Default: noon UTC on
   * 1 January 2030.
   */
  readonly startsAt?: Time
  /** The most by which `wrongClock` sets a clock forward or back. Default 60,000. */
  readonly maxClockErrorMs?: number
  /** The most runs that shrink a failure. Default 60. */
  readonly maxShrinkRuns?: number
  /**
   * Exactly these faults, as a failure prints them. `[['offline', 2_000, 5_000, 1]]` disconnects one page after two
   * seconds, for up to five seconds. Default: the seed makes the plan.
   */
  readonly plan?: ReadonlyArray<PlannedStoreFault>
}

export const defaults = {
  replicas: 3,
  durationMs: 30_000,
  disasters: false,
  pauseMs: 1_000,
  idleMs: 0,
  eventuallyMs: 3_600_000,
  startsAt: 1_893_499_200_000,
  maxClockErrorMs: 60_000,
  maxShrinkRuns: 60,
}

export type ResolvedOptions = SimulateStoreOptions & typeof defaults
