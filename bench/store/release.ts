import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { build } from 'esbuild'
import { commitOf } from '../../test/releases/commits.js'
import { inDirectory } from '../processes.js'
import { say } from '../report.js'
import { costsOf, type Figures, type LargeOptions } from './large.js'
import { type Replicas, startReplicas } from './replicas.js'
import {
  type Contest,
  contestsOf,
  type Figure,
  orderIn,
  printSpread,
  ratio,
  ratiosOf,
  type RoundsOptions,
  sayColumns,
  saySummary,
  type Spread,
  spreadOf,
  type Summary,
  summaryOf,
  titleOf,
} from './rounds.js'
import { maxScanRows, startScan } from './scan.js'
import { type Service, withServices } from './service.js'

/* The store of a former commit beside the present one. The same service runs on both. */

export interface ReleaseBenchOptions extends RoundsOptions, LargeOptions {
  /** The former commit. It must have tables. */
  readonly against: string
  /** Also compares the costs of a large state. */
  readonly large?: true
  /** Compares the `scanMachine` in place of the store. */
  readonly scan?: true
}

export interface ReleaseSpeed extends Pick<ReleaseBenchOptions, 'against' | 'rows' | 'rounds' | 'seconds' | 'minutes'> {
  readonly figures: Summary
  /** Of the present source to the former, by the title of the contest. */
  readonly ratios: Readonly<Record<string, Readonly<Record<Figure, Spread>>>>
  readonly large: Costs | null
}

/** The figures of each round, by the name of the service. */
type Costs = Readonly<Record<string, ReadonlyArray<Figures>>>

export const releaseSpeed = (options: ReleaseBenchOptions): Promise<ReleaseSpeed> =>
  inDirectory(async (folder) => {
    const { against, rounds, seconds, minutes, scan = false } = options
    const rows = Math.min(options.rows, scan ? maxScanRows : Infinity)
    const { contests, large } = await (scan ? compareScans : compareStores)({ ...options, rows }, folder)
    const ratios = Object.fromEntries(contests.map((contest) => [titleOf(contest), ratiosIn(contest)]))
    const speed = { against, rows, rounds, seconds, minutes, figures: summaryOf(contests), ratios, large }
    report(speed)
    return speed
  }, scratch())

type Compare = (
  options: ReleaseBenchOptions,
  folder: string,
) => Promise<{ readonly contests: ReadonlyArray<Contest>; readonly large: Costs | null }>

const compareStores: Compare = async (options, folder) => {
  const { against, rows, workloads = ['row', 'skewed', 'reads'] } = options
  const starts = { former: startReplicas(await replicaAt(against, folder, 'replica.ts')), present: startReplicas() }
  return withServices(starts, rows, async (both) => ({
    contests: await contestsOf(both, workloads, options),
    large: options.large ? await costsInRounds(both, options) : null,
  }))
}

const compareScans: Compare = async (options, folder) => {
  const starts = { former: startScan(await replicaAt(options.against, folder, 'scanReplica.ts')), present: startScan() }
  return { contests: await withServices(starts, options.rows, (both) => contestsOf(both, ['row'], options)), large: null }
}

/** A restart replays the log since the last snapshot, which may be short or long. So one round says little. */
const costsInRounds = async (services: ReadonlyArray<Service<Replicas>>, options: ReleaseBenchOptions): Promise<Costs> => {
  const costs: Record<string, Figures[]> = {}
  const ofRound = { ...options, minutes: options.minutes / options.rounds }
  for (let round = 0; round < options.rounds; round++)
    for (const service of orderIn(round, services)) (costs[service.name] ??= []).push(await costsOf(service, ofRound))
  return costs
}

const ratiosIn = ({ turns: { former = [], present = [] } }: Contest): Record<Figure, Spread> => ({
  perSecond: ratiosOf('perSecond', present, former),
  medianMs: ratiosOf('medianMs', present, former),
  p99Ms: ratiosOf('p99Ms', present, former),
  cpuUs: ratiosOf('cpuUs', present, former),
})

const report = ({ against, rows, rounds, seconds, minutes, figures, ratios, large }: ReleaseSpeed): void => {
  say(`\nrelease: ${against} and the present source, ${rows.toLocaleString('en')} rows; ${rounds} rounds of ${seconds} s`)
  saySummary(figures)
  say('\nrelease: the ratios of the present to the former within each round')
  sayColumns('', 'requests a second', 'median', 'p99', 'CPU of a request')
  for (const [title, all] of Object.entries(ratios)) sayColumns(`  ${title}`, ...Object.values(all).map(printSpread))
  if (large === null) return
  say(`\nrelease: 64 clients change an index for ${minutes} minutes, in ${rounds} rounds that each end with a restart`)
  sayColumns('', 'former', 'present', 'ratio')
  for (const name of Object.keys(large['former']![0]!)) {
    const valuesOf = (service: string): ReadonlyArray<number> => large[service]!.map((figures) => figures[name]!)
    const [former, present] = [valuesOf('former'), valuesOf('present')]
    const ratios = former.includes(0) ? [] : [present.map((value, round) => ratio(value, former[round]!))]
    sayColumns(`  ${name}`, ...[former, present, ...ratios].map(spreadOf).map(printSpread))
  }
}

/** Inside of the project, so that the former source finds the packages. */
export const scratch = (): string => {
  const folder = join('node_modules', '.cache')
  mkdirSync(folder, { recursive: true })
  return folder
}

/** Bundles the present service with the library of a commit. Returns the path of that program. */
export const replicaAt = async (commit: string, folder: string, program: string): Promise<string> => {
  const archive = execFileSync('git', ['archive', '--end-of-options', commitOf(commit), 'src', 'streams', 'tsconfig.json'], {
    maxBuffer: 1 << 30,
  })
  execFileSync('tar', ['-x', '-C', folder], { input: archive })
  cpSync('bench/store', join(folder, 'bench/store'), { recursive: true })
  return bundleReplica(folder, program, join(folder, 'replica.mjs'))
}

export const bundleReplica = async (folder: string, program: string, outfile: string): Promise<string> => {
  const tsconfig = join(folder, 'tsconfig.json')
  await build({
    entryPoints: [join(folder, 'bench/store', program)],
    outfile,
    tsconfig,
    bundle: true,
    platform: 'node',
    format: 'esm',
    packages: 'external',
    // Like the package, the bundle holds only the used parts of fp-ts. Loading all of it would lengthen a start.
    alias: { 'fp-ts': resolve('node_modules/fp-ts/es6/index.js') },
    logOverride: { 'import-is-undefined': 'silent' },
  })
  return outfile
}
