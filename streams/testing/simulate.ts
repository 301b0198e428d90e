import type { RaftEvent } from '../../src/raft/event.js'
import type { Server } from '../../src/raft/state/server.js'
import type { Step } from '../../src/raft/step.js'
import type { Simulated, SimulateOptions } from './simulate/options.js'
import { registers } from './simulate/registers.js'
import { type ScanWorkload, softwareOf } from './simulate/scanWorkload.js'
import type { Shrunk } from './simulate/shrink.js'
import { simulating } from './simulate/simulating.js'
import type { Workload } from './simulate/workload.js'

const simulator = simulating(({ workload }) => softwareOf((workload?.() ?? registers()) as Workload<unknown, unknown>))

/** The options of a simulation with either kind of workload. */
type AnySimulateOptions<C, R, S, E = never> = Omit<SimulateOptions, 'workload'> & {
  /** The step of every server: `immerStep`, or a wrong step whose mistake must be found. Default `checkedStep`. */
  readonly step?: (server: Server, event: RaftEvent, at: number) => Step
  /** Makes the state machine, and the commands that the clients send. Default: registers with sessions. */
  readonly workload?: () => Workload<C, R> | ScanWorkload<C, S, R, E>
}

/**
 * Runs a whole cluster in one virtual time: the real core and the real streams, with a network, disks, clients and
 * clocks, and with every random number drawn from the seed. In each round there are faults for a while; then everything
 * is healed, and the cluster must recover. After every step all properties are checked. A violation ends the run and is
 * part of the result; the same seed shows it again. Throws `InvalidOption` if an option cannot work.
 *
 * A round has 10 to 40 seconds with faults. Afterwards the cluster must have a leader within 10 election timeouts, its
 * original number of members within 60 more, and equal states within another 30. The last two deadlines grow by the
 * time that it takes to send the longest snapshot.
 *
 * @example
 * const { violation, hash } = simulate(7, { servers: 5, forMs: 60_000 })
 */
export const simulate = <C, R, S = unknown, E = never>(seed: number, options: AnySimulateOptions<C, R, S, E> = {}): Simulated =>
  simulator.simulate(seed, options as SimulateOptions)

/**
 * Shrinks a failing run: finds the fewest faults, operations and rounds with which the same property still fails.
 * Null if the run does not fail.
 *
 * @example
 * const shrunk = shrink(29, { servers: 3 })
 * if (shrunk !== null) simulate(29, shrunk.options) // fails in the same way, sooner
 */
export const shrink = <C, R, S = unknown, E = never>(
  seed: number,
  options: AnySimulateOptions<C, R, S, E> = {},
  maxRuns?: number,
): Shrunk | null => simulator.shrink(seed, options as SimulateOptions, maxRuns)

/**
 * Reports a run as lines that a person can read: its faults, its leaders, and, if it fails, its last steps one by one.
 *
 * @example
 * explain(7, { servers: 3, forMs: 10_000 }).split('\n').at(-1) // 'nothing is wrong'
 */
export const explain = <C, R, S = unknown, E = never>(seed: number, options: AnySimulateOptions<C, R, S, E> = {}): string =>
  simulator.explain(seed, options as SimulateOptions)
