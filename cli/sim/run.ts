import type { SimulateOptions } from '../../streams/testing/simulate/options.js'
import { keyValueService } from '../../streams/products/kv/simulate/service.js'
import { explain, shrink, simulate } from '../../streams/testing/simulate.js'
import { type Simulator, simulating } from '../../streams/testing/simulate/simulating.js'
import { directoryDisk } from '../../streams/testing/simulate/directoryDisk.js'
import { counted } from '../view/format.js'
import type { SimSettings, WorkloadKind } from './options.js'
import type { Inspect, RunOptions, RunReport, SeedRunner } from './report.js'
import { storeRunner } from './store.js'

/** The settings that concern each run. */
export const runOptionsOf = ({ forMs, servers, operationsPerSecond, clients, disk, workload, faults }: RunSettings): RunOptions => ({
  forMs,
  ...(servers === null ? {} : { servers }),
  ...(operationsPerSecond === null ? {} : { operationsPerSecond }),
  ...(clients === null ? {} : { clients }),
  ...(disk === null ? {} : { disk }),
  ...(workload === null ? {} : { workload }),
  ...(faults === null ? {} : { faults }),
})

/**
 * The options of `simulate` for one seed. Unless a disk is asked for, every fourth seed has the real one, and every
 * seed if a bit is to flip in its files. A run with it takes two to three times as long.
 */
export const simulateOptionsOf = (
  seed: number,
  {
    faults,
    disk = seed % 4 === 0 || faults?.includes('flippedBit') === true ? 'real' : 'memory',
    ...options
  }: Omit<RunOptions, 'workload'>,
): SimulateOptions => ({
  ...options,
  ...(disk === 'real' && { disk: directoryDisk }),
  ...(faults !== undefined && { faults: Object.fromEntries(faults.map((name) => [name, 1])) }),
})

export type RunSettings = Pick<SimSettings, 'forMs' | 'servers' | 'operationsPerSecond' | 'clients' | 'disk' | 'workload' | 'faults'>

const runnerOf = ({ simulate, shrink, explain }: Simulator): SeedRunner => ({
  run: (seed, options, inspect) => {
    const run = simulate(seed, { ...simulateOptionsOf(seed, options), ...(inspect && { inspect }) })
    const { hash, simulatedMs, steps, elections, commits, operations, linearizable, recoveries, faults, violation } = run
    return { seed, hash, simulatedMs, steps, elections, commits, operations, linearizable, recoveries, faults, violation }
  },
  explain: (seed, asked) => {
    const options = simulateOptionsOf(seed, asked)
    const shrunk = shrink(seed, options)
    if (shrunk === null) return `${explain(seed, options)}\n`
    const faults = shrunk.result.plan.reduce((sum, round) => sum + round.faults.length, 0)
    return `${explain(seed, shrunk.options)}\nmade small in ${counted(shrunk.runs, 'run')}; faults left: ${faults}\n`
  },
})

const runners: Readonly<Record<WorkloadKind, SeedRunner>> = {
  registers: runnerOf({ simulate, shrink, explain }),
  kv: runnerOf(simulating(keyValueService)),
  store: storeRunner,
}

/** The tools for one seed. Unless a workload is asked for, every third seed runs the key/value service. */
export const simulatorFor = (seed: number, workload: WorkloadKind = seed % 3 === 1 ? 'kv' : 'registers'): SeedRunner => runners[workload]

/** Runs one seed in this process. */
export const runSeed = async (seed: number, { workload, ...options }: RunOptions, inspect?: Inspect): Promise<RunReport> => {
  const before = process.cpuUsage()
  const facts = await simulatorFor(seed, workload).run(seed, options, inspect)
  const { user, system } = process.cpuUsage(before)
  return { ...facts, cpuMs: (user + system) / 1_000 }
}
