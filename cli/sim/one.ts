import type { CommandCall } from '../command.js'
import { type Details, done, type CliOutcome, refused, unknown } from '../outcome.js'
import { count } from '../view/format.js'
import type { SimSettings } from './options.js'
import type { RunReport } from './report.js'
import { runOptionsOf, runSeed, type RunSettings, simulatorFor } from './run.js'
import { add, metricsOf, linearizableOf, nothing, type Tally } from './tally.js'

/** The command that repeats a run. */
export const commandFor = ({ forMs, servers, operationsPerSecond, clients, disk, workload, faults }: RunSettings, seed: number): string => {
  const options = { 'for-ms': forMs, servers, 'ops-per-second': operationsPerSecond, clients, disk, workload, faults }
  const given = Object.entries(options).filter(([, value]) => value !== null)
  return ['rxraft sim --seed', seed, ...given.flatMap(([name, value]) => [`--${name}`, value])].join(' ')
}

/** A violation as an outcome, with the command that repeats it. */
export const violated = (settings: SimSettings, { seed, violation }: RunReport, details = {}): CliOutcome =>
  refused(
    'Violation',
    `Seed ${seed}, at ${violation!.at} ms: ${violation!.name}\n${violation!.message}\nrepeat it: ${commandFor(settings, seed)} --explain`,
    { seed, name: violation!.name, at: violation!.at, ...details },
  )

/**
 * The outcome of runs without a violation. If the search gave up on some operations, that is neither a violation nor a
 * success.
 */
export const passed = ({ linearizable }: Pick<Tally, 'linearizable'>, text: string, details: Details): CliOutcome =>
  linearizable.unknown === 0
    ? done(details, text)
    : unknown(
        'LinearizabilityUnknown',
        `${text}It is unknown whether ${count(linearizable.unknown)} operations are linearizable: run with fewer clients, or for a shorter time (--clients, --for-ms).`,
        details,
      )

/**
 * Runs one seed in this process. With `--explain`, a failing run is first made small and then described step by step.
 */
export const one = async (settings: SimSettings, seed: number, { io, json }: Pick<CommandCall, 'io' | 'json'>): Promise<CliOutcome> => {
  const options = runOptionsOf(settings)
  const report = await runSeed(seed, options)
  const { violation, hash } = report
  const details = { ...metricsOf(add(nothing, report)), hash }
  if (settings.explain) {
    const { workload, ...asked } = options
    if (violation !== null) io.stderr.write(`Seed ${seed} fails: ${violation.message}\nShrinking the run can take minutes.\n`)
    ;(json ? io.stderr : io.stdout).write(await simulatorFor(seed, workload).explain(seed, asked))
  }
  return violation === null ? passed(report, summaryOf(report), details) : violated(settings, report, details)
}

const summaryOf = ({ seed, hash, simulatedMs, steps, elections, commits, operations, linearizable, cpuMs }: RunReport): string =>
  `seed ${seed}  hash ${hash}  ${simulatedMs} ms  ${steps} steps  ${elections} elections  ${commits} commits  ${operations} operations, of which ${linearizableOf(linearizable)}  ${Math.round(simulatedMs / cpuMs)}× real time\n`
