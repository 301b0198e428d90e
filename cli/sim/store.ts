import { resolvedOptions } from '../../streams/products/store/simulate/checkOptions.js'
import { journalOf } from '../../streams/products/store/simulate/journal/app.js'
import type { SimulateStoreOptions, StoreFaultName } from '../../streams/products/store/simulate/options.js'
import { type SimulationOutcome, runOnce } from '../../streams/products/store/simulate/run.js'
import { randomFor } from '../../streams/testing/runtime/process.js'
import { shrink } from '../../streams/products/store/simulate/shrink.js'
import type { FaultName } from '../../streams/testing/simulate/faults/index.js'
import { oneOf } from '../../streams/testing/simulate/random.js'
import type { Inspect, RunFacts, RunOptions, SeedRunner } from './report.js'

/* `--workload store`: the flags of `rxraft sim`, as a run of `simulateStore`. */

/** The nearest fault of `simulateStore`, for those that it does not have under the same name. */
const nearest: Readonly<Record<Exclude<FaultName, StoreFaultName>, StoreFaultName>> = {
  slowApplier: 'stall',
  lostAnswer: 'crashInStep',
  addServer: 'scale',
  promoteOrDemote: 'scale',
  changeSeveral: 'scale',
  replaceDisk: 'emptyDisk',
  upgrade: 'deploy',
}

const storeFaultOf = (name: FaultName): StoreFaultName =>
  name in nearest ? nearest[name as keyof typeof nearest] : (name as StoreFaultName)

/** Runs the seed with some further options, as shrinking gives them. */
const runOf =
  (seed: number, { forMs, servers, clients = 5, operationsPerSecond = 10, faults: names }: RunOptions, inspect?: Inspect) =>
  async (further: SimulateStoreOptions): Promise<SimulationOutcome> => {
    const random = randomFor(seed, 'command line')
    const faults = names?.map(storeFaultOf)
    const isIdle = operationsPerSecond === 0
    const load = isIdle ? { visits: 0 } : { pauseMs: Math.ceil((2_000 * clients) / operationsPerSecond) }
    const options = resolvedOptions({ durationMs: forMs, ...load, ...(faults && { faults }), ...further })
    const app = journalOf(seed, clients, faults?.includes('deploy') ?? random() < 0.5)
    const outcome = await runOnce(seed, app as never, { ...options, replicas: servers ?? oneOf(random, [3, 5, 7]) }, inspect)
    // Only faults that were asked for must have an effect.
    const mayCheckNothing = isIdle || faults === undefined || outcome.result.commands === 0
    return outcome.failure?.rule === 'checked nothing' && mayCheckNothing ? { ...outcome, failure: null } : outcome
  }

const run: SeedRunner['run'] = async (seed, options, inspect): Promise<RunFacts> => {
  const counts = { steps: 0, elections: 0, commits: 0 }
  const count: Inspect = (step, atMs) => {
    const { before, after } = step
    counts.steps++
    if (before.role._tag !== 'Leader' && after.role._tag === 'Leader') counts.elections++
    counts.commits = Math.max(counts.commits, after.commitIndex)
    inspect?.(step, atMs)
  }
  const { result, failure, hash, plan } = await runOf(seed, options, count)({})
  const names = plan.map(([name]) => name)
  const countOf = (name: StoreFaultName) => ({ asked: names.filter((one) => one === name).length, effective: result.faults[name] ?? 0 })
  return {
    ...counts,
    seed,
    hash,
    simulatedMs: result.simulatedMs,
    operations: result.commands,
    linearizable: { checked: 0, unknown: 0 },
    recoveries: failure === null ? 1 : 0,
    faults: Object.fromEntries(names.map((name) => [name, countOf(name)])),
    violation: failure && { name: failure.rule, at: failure.atMs, message: failure.message },
  }
}

const explain: SeedRunner['explain'] = async (seed, options) => {
  const runWith = runOf(seed, options)
  const first = { options: {}, outcome: await runWith({}) }
  const { result, failure } = (first.outcome.failure === null ? first : await shrink(runWith, first, resolvedOptions({}))).outcome
  const verdict = failure === null ? 'nothing is wrong' : `${failure.rule}\n  ${failure.message}`
  return [`seed ${seed}, ${result.simulatedMs} ms`, ...result.story, verdict, ''].join('\n')
}

export const storeRunner: SeedRunner = { run, explain }
