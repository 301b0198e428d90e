import { clockFaults } from './clocks.js'
import { diskFaults } from './disks.js'
import type { Fault } from './fault.js'
import { networkFaults } from './network.js'
import { operatorRequests } from './operators.js'
import { processFaults } from './processes.js'

export type { Fault, Ongoing } from './fault.js'

/** Every kind of fault, by name. */
const all = { ...networkFaults, ...processFaults, ...diskFaults, ...clockFaults, ...operatorRequests }

/**
 * The name of a kind of fault in `simulate`.
 *
 *  - Messages: `drop`, `duplicate`, `reorder`, `delay`, `slowLink` and `reset`. With `tolerateSlowness` in `tuning`,
 *    `slowLink` also makes all links thin, so that entries hold up the messages behind them.
 *  - Links: `isolate` cuts off a server, and `oneWayCut` does so in one direction. `leaderInMinority` and
 *    `leaderInMajority` split the cluster. With `bridge`, one server connects two halves. With `majorityRing`, each
 *    server reaches a different majority. With `quorumHub`, all servers reach only one hub.
 *  - Ends of processes: `crash` kills a server between two steps, and `crashInStep` within a step. `crashMajority`
 *    kills a majority, and `blackout` all servers. `restart` stops a server cleanly.
 *  - Time: `pause` freezes a process for up to 5 s, and `stall` for up to 0.4 s. `suspend` freezes a whole machine with
 *    its monotonic clock. `clockRate` lets a clock run up to ten times too fast or slow. `slowApplier` delays a state
 *    machine, and `lostAnswer` leaves a client without an answer.
 *  - Disks: `powerLoss` loses what was not synced, and `tornWrite` keeps a part of it. With `slowDisk`, `hungDisk`,
 *    `failingDisk` and `fullDisk`, writes are slow, hang, fail or find no space. `emptyDisk` loses a disk, and
 *    `flippedBit` changes a bit in a file of `directoryDisk`.
 *  - Operators: `transfer` changes the leader. `addServer`, `removeServer`, `promoteOrDemote` and `changeSeveral`
 *    change the members. `replaceDisk` replaces a disk, and `upgrade` brings a newer release server by server.
 *
 * @example
 * const some: ReadonlyArray<FaultName> = ['crash', 'drop', 'slowDisk']
 * simulate(7, { faults: Object.fromEntries(some.map((name) => [name, 1])) })
 */
export type FaultName = keyof typeof all

export const faults: Readonly<Record<FaultName, Fault>> = all

/**
 * Faults after which other machines are members, and one that needs files. Machines with several groups have none of
 * them.
 */
export const replacingFaults: ReadonlyArray<FaultName> = ['addServer', 'removeServer', 'changeSeveral', 'flippedBit']

export const faultNames: ReadonlyArray<FaultName> = Object.keys(all) as ReadonlyArray<FaultName>
