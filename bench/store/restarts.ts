import { spawnSync } from 'node:child_process'
import { cpSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { inDirectory } from '../processes.js'
import { say } from '../report.js'
import { bundleReplica, type ReleaseBenchOptions, replicaAt, scratch } from './release.js'
import { printSpread, ratio, sayColumns, type Spread, spreadOf } from './rounds.js'

/* The time from the start of a process to its first linearizable read, for a former commit and the present source. */

interface Start {
  readonly seconds: number
  readonly peakMiB: number
}

const run = (program: string, task: string, data: string, rows: number): string => {
  const { signal, stdout, stderr } = spawnSync(process.execPath, [program, task, data, String(rows)], { encoding: 'utf8' })
  if (signal !== 'SIGKILL') throw new Error(`The replica has failed.\n${stderr}`)
  return stdout
}

const dataOf = (program: string, rows: number): string => `${program}.${rows}`

/** A start changes the directory, so each one gets a copy. */
const start = (program: string, rows: number): Start => {
  const copy = `${program}.copy`
  rmSync(copy, { recursive: true, force: true })
  cpSync(dataOf(program, rows), copy, { recursive: true, filter: (path) => !statSync(path).isSocket() })
  spawnSync('sync', ['--file-system', copy])
  return JSON.parse(run(program, 'start', copy, rows)) as Start
}

export const restartSpeed = ({ against, rows: most, rounds }: ReleaseBenchOptions): Promise<Record<string, Record<string, Spread>>> =>
  inDirectory(async (folder) => {
    const former = await replicaAt(against, folder, 'restartedReplica.ts')
    const present = await bundleReplica('.', 'restartedReplica.ts', join(folder, 'present.mjs'))
    const measure = (task: string, rows: number): Record<string, Spread> => {
      const commands = [former, present].map((program) => run(program, task, dataOf(program, rows), rows).trim())
      const pairs = Array.from({ length: rounds }, () => [start(former, rows), start(present, rows)] as const)
      const figures = {
        formerSeconds: spreadOf(pairs.map(([{ seconds }]) => ratio(seconds, 1))),
        presentSeconds: spreadOf(pairs.map(([, { seconds }]) => ratio(seconds, 1))),
        ratio: spreadOf(pairs.map(([before, now]) => ratio(now.seconds, before.seconds))),
        formerMiB: spreadOf(pairs.map(([{ peakMiB }]) => peakMiB)),
        presentMiB: spreadOf(pairs.map(([, { peakMiB }]) => peakMiB)),
      }
      sayColumns(`  ${task}, ${rows} rows`, ...Object.values(figures).map(printSpread))
      if (task !== 'worst') say(`    after ${commands.join(' and ')} commands since the snapshot`)
      return figures
    }
    say(`\nrestarts: ${against} and the present source, ${rounds} rounds`)
    sayColumns('', 'former s', 'present s', 'ratio', 'former MiB', 'present MiB')
    return { kill: measure('kill', most), close: measure('close', most), worst: measure('worst', 20_000) }
  }, scratch())
