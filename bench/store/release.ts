import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { build } from 'esbuild'
import { median } from '../measure.js'
import { say, tell } from '../report.js'
import { inDirectory } from '../processes.js'
import { load } from './load.js'
import { type Replicas, withReplicas } from './replicas.js'

/*
 * The store of a former commit beside the present one. The same service runs on both, and they take turns, so that the
 * moods of the machine meet both.
 */

export interface ReleaseBenchOptions {
  /** The former commit. It must have tables. */
  readonly against: string
  readonly keys: number
  readonly rounds: number
  /** The length of each measurement. */
  readonly seconds: number
}

/** The medians of the rounds, and the lowest and the highest ratio of one round. */
interface Compared {
  readonly former: number
  readonly present: number
  readonly ratio: number
  readonly spread: readonly [number, number]
}

type Figures = Record<string, number>

export const releaseSpeed = (options: ReleaseBenchOptions): Promise<Record<string, Compared>> =>
  inDirectory(async (folder) => {
    const { against, keys: rows, rounds } = options
    const program = await replicaAt(against, folder)
    tell(`filling ${rows.toLocaleString('en')} rows, twice`)
    const measured = await withReplicas(
      rows,
      (former) =>
        withReplicas(rows, async (present) => {
          const all: [Figures[], Figures[]] = [[], []]
          // The first round only warms the code up.
          for (let round = 0; round <= rounds; round++)
            for (const side of round % 2 === 0 ? [0, 1] : [1, 0]) {
              const figures = await speedOf([former, present][side]!, options)
              if (round > 0) all[side]!.push(figures)
            }
          return all
        }),
      program,
    )
    const compared = Object.fromEntries(Object.keys(measured[0][0]!).map((name) => [name, comparedIn(measured, name)]))
    say(`\nrelease: ${against}, the present source, and their ratio with its range in ${rounds} rounds`)
    for (const [name, { former, present, ratio, spread }] of Object.entries(compared))
      say(
        `  ${name.padEnd(22)}${[former, present].map((n) => n.toLocaleString('en').padStart(10)).join('')}   ${ratio} (${spread.join(' to ')})`,
      )
    return compared
  }, scratch())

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

const speedOf = async ({ ports, usages }: Replicas, { keys: rows, seconds }: ReleaseBenchOptions): Promise<Figures> => {
  const cpuUs = async (): Promise<number> => (await usages()).reduce((sum, usage) => sum + usage.cpuUs, 0)
  const figures: Figures = { '1 client, /s': 0 }
  // One client alone asks each replica in turn, since only one of them leads.
  for (const port of ports)
    figures['1 client, /s']! += (await load({ ports: [port], rows, clients: 1, seconds: seconds / 3 })).perSecond / 3
  for (const clients of [64, 256]) {
    const before = await cpuUs()
    const { perSecond, p99Ms, answered, failed } = await load({ ports, rows, clients, seconds })
    if (failed > 0) throw new Error(`${failed} requests have failed`)
    figures[`${clients} clients, /s`] = perSecond
    if (clients === 64) Object.assign(figures, { '64 clients, p99 ms': p99Ms, '64 clients, CPU µs': ((await cpuUs()) - before) / answered })
  }
  return figures
}

const comparedIn = (measured: readonly [ReadonlyArray<Figures>, ReadonlyArray<Figures>], name: string): Compared => {
  const [former, present] = measured.map((rounds) => rounds.map((figures) => figures[name]!)) as [number[], number[]]
  const ratios = present.map((figure, round) => Number((figure / former[round]!).toFixed(2)))
  const spread = [Math.min(...ratios), Math.max(...ratios)] as const
  return { former: Math.round(median(former)), present: Math.round(median(present)), ratio: median(ratios), spread }
}
