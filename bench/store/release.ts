import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { build } from 'esbuild'
import { inDirectory } from '../processes.js'
import { say } from '../report.js'
import { costsOf, type Figures, type LargeOptions } from './large.js'
import { startReplicas } from './replicas.js'
import {
  type Contest,
  contestsOf,
  type Figure,
  printSpread,
  ratio,
  ratiosOf,
  type RoundsOptions,
  sayColumns,
  saySummary,
  type Spread,
  type Summary,
  summaryOf,
  titleOf,
} from './rounds.js'
import { withServices } from './service.js'

/* The store of a former commit beside the present one. The same service runs on both. */

export interface ReleaseBenchOptions extends RoundsOptions, LargeOptions {
  /** The former commit. It must have tables. */
  readonly against: string
  /** Also compares the costs of a large state. */
  readonly large?: true
}

export interface ReleaseSpeed extends Pick<ReleaseBenchOptions, 'against' | 'rows' | 'rounds' | 'seconds' | 'minutes'> {
  readonly figures: Summary
  /** Of the present source to the former, by the title of the contest. */
  readonly ratios: Readonly<Record<string, Readonly<Record<Figure, Spread>>>>
  readonly large: Readonly<Record<'former' | 'present', Figures>> | null
}

export const releaseSpeed = (options: ReleaseBenchOptions): Promise<ReleaseSpeed> =>
  inDirectory(async (folder) => {
    const { against, rows, rounds, seconds, minutes, workloads = ['row', 'skewed', 'reads'] } = options
    const starts = { former: startReplicas(await replicaAt(against, folder)), present: startReplicas() }
    const { contests, large } = await withServices(starts, rows, async (both) => ({
      contests: await contestsOf(both, workloads, options),
      large: options.large ? { former: await costsOf(both[0]!, options), present: await costsOf(both[1]!, options) } : null,
    }))
    const ratios = Object.fromEntries(contests.map((contest) => [titleOf(contest), ratiosIn(contest)]))
    const speed = { against, rows, rounds, seconds, minutes, figures: summaryOf(contests), ratios, large }
    report(speed)
    return speed
  }, scratch())

const ratiosIn = ({ turns: { former = [], present = [] } }: Contest): Record<Figure, Spread> => ({
  perSecond: ratiosOf('perSecond', present, former),
  p99Ms: ratiosOf('p99Ms', present, former),
  cpuUs: ratiosOf('cpuUs', present, former),
})

const report = ({ against, rows, rounds, seconds, minutes, figures, ratios, large }: ReleaseSpeed): void => {
  say(`\nrelease: ${against} and the present source, ${rows.toLocaleString('en')} rows; ${rounds} rounds of ${seconds} s`)
  saySummary(figures)
  say('\nrelease: the ratios of the present to the former within each round')
  sayColumns('', 'requests a second', 'p99', 'CPU of a request')
  for (const [title, all] of Object.entries(ratios)) sayColumns(`  ${title}`, ...Object.values(all).map(printSpread))
  if (large === null) return
  say(`\nrelease: 64 clients change an index for ${minutes} minutes`)
  sayColumns('', 'former', 'present', 'ratio')
  for (const [name, former] of Object.entries(large.former)) {
    const present = large.present[name]!
    sayColumns(`  ${name}`, ...[former, present, ...(former > 0 ? [ratio(present, former)] : [])].map((n) => n.toLocaleString('en')))
  }
}

/** Inside of the project, so that the former source finds the packages. */
const scratch = (): string => {
  const folder = join('node_modules', '.cache')
  mkdirSync(folder, { recursive: true })
  return folder
}

/** Bundles the present service with the library of a commit. Returns the path of that program. */
const replicaAt = async (commit: string, folder: string): Promise<string> => {
  const archive = execFileSync('git', ['archive', '--end-of-options', commit, 'src', 'streams', 'tsconfig.json'], { maxBuffer: 1 << 30 })
  execFileSync('tar', ['-x', '-C', folder], { input: archive })
  cpSync('bench/store', join(folder, 'bench/store'), { recursive: true })
  const outfile = join(folder, 'replica.mjs')
  const tsconfig = join(folder, 'tsconfig.json')
  await build({
    entryPoints: [join(folder, 'bench/store/replica.ts')],
    outfile,
    tsconfig,
    bundle: true,
    platform: 'node',
    format: 'esm',
    packages: 'external',
  })
  return outfile
}
