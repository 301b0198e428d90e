import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { freePortBase, run } from '../../e2e/processes.js'

/*
 * The oracle for memory. A real replica has the heap that docs/production.md advises. It runs a workload, ends without
 * closing, and starts again. It must not die, must stay within the advised memory, and must apply each command once.
 */

/** The names in workloads.mjs. */
export const workloads = ['refills', 'whole-refills', 'burst', 'long-text', 'long-list', 'large-row', 'payloads', 'answers', 'import']

interface Report {
  readonly ends: Readonly<Record<string, number>>
  readonly applied: number
  readonly mayOverload: boolean
  readonly peakBytes: number
}

const MiB = 2 ** 20

/** One collection can move a young generation of 64 MiB into the heap, garbage included. A small heap has no room. */
const heapFlagsFor = (heapMiB: number): string => `--max-old-space-size=${heapMiB}${heapMiB < 256 ? ' --max-semi-space-size=8' : ''}`

/** Resolves with a summary, and rejects with the violation. */
export const runWorkload = async (workload: string, limitMiB: number, build = '.'): Promise<string> => {
  if (!workloads.includes(workload)) throw new Error(`Name one of these workloads: ${workloads.join(', ')}.`)
  const cwd = await mkdtemp(join(tmpdir(), 'rxraft-heap-'))
  const env = {
    BUILD: resolve(build),
    PORT: `${(await freePortBase()) + 1}`,
    LIMIT: `${limitMiB * MiB}`,
    NODE_OPTIONS: heapFlagsFor(6 * limitMiB),
  }
  const runReplica = async (phase: string): Promise<Report> => {
    const { code, stdout, stderr } = await run([], {
      cwd,
      env: { ...env, WORKLOAD: phase },
      program: resolve('test/harnesses/memory/replica.mjs'),
    })
    if (code !== 0) throw new Error(`The replica died during ${phase}: ${/FATAL.*/.exec(stderr)?.[0] ?? stderr}`)
    return JSON.parse(stdout) as Report
  }
  try {
    return judge(await runReplica(workload), await runReplica('its restart'), limitMiB)
  } finally {
    await rm(cwd, { recursive: true, force: true })
  }
}

const judge = ({ ends, applied, mayOverload, peakBytes }: Report, restarted: Report, limitMiB: number): string => {
  const peakMiB = Math.round(Math.max(peakBytes, restarted.peakBytes) / MiB)
  const summary = `${JSON.stringify(ends)}, with at most ${peakMiB} MiB`
  const allowed = mayOverload ? ['Reduced', 'Overloaded'] : ['Reduced']
  if (Object.keys(ends).some((end) => !allowed.includes(end))) throw new Error(`Commands have failed: ${summary}`)
  if (applied !== ends['Reduced'] || restarted.applied !== applied)
    throw new Error(`The state has ${applied} commands, and ${restarted.applied} after the restart: ${summary}`)
  if (peakMiB > 10 * limitMiB + 384) throw new Error(`The replica took more memory than the manual advises: ${summary}`)
  return summary
}
