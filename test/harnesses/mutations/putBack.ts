import { build, type Plugin } from 'esbuild'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { type Mutation, patchedFiles } from './mutation.js'

/** The find of a check. */
export interface Caught {
  readonly check: string
  /** The number of histories up to and including the find. */
  readonly seeds: number
  readonly ms: number
  readonly why: string
}

export interface Outcome {
  readonly caught: ReadonlyArray<Caught>
  /** The number of complete histories of each scenario. */
  readonly histories: Readonly<Record<string, number>>
}

export interface Limits {
  /** The repository. */
  readonly root: string
  /** The limits for each scenario. */
  readonly seconds: number
  readonly seeds: number
  /** Another number of seeds for these scenarios. */
  readonly seedsOf?: Readonly<Record<string, number>>
  /** The limit for all of them together. A run that takes longer is stopped. */
  readonly timeoutMs: number
  /** True: the first find is enough, and the other checks get no time. */
  readonly quick?: boolean
  /** Only this check counts, and its first find ends the run. Then the speed of the machine changes nothing. */
  readonly check?: string
}

/** Gives the bundler `texts` in place of the files at their paths. */
const replacing = (texts: ReadonlyMap<string, string>): Plugin => ({
  name: 'mistake',
  // A narrow filter spares the bundler a call for each of the other files.
  setup: (bundler) => {
    for (const [file, contents] of texts)
      bundler.onLoad({ filter: new RegExp(`${basename(file)}$`) }, ({ path }) => (path === file ? { contents, loader: 'ts' } : null))
  },
})

/**
 * Puts the mistakes into a temporary bundle of the source, runs the scenarios on it in its own process, and reports
 * the checks that saw something. The source itself never contains a mistake, not even behind a switch.
 */
export const putBack = async (
  mutation: Pick<Mutation, 'patch' | 'scenarios'>,
  { root, seconds, seeds, seedsOf = {}, timeoutMs, quick = false, check }: Limits,
): Promise<Outcome> => {
  const folder = mkdtempSync(join(tmpdir(), 'rxraft-mutation-'))
  try {
    symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'))
    const child = join(folder, 'child.mjs')
    await build({
      entryPoints: [join(root, 'test/harnesses/mutations/child.ts')],
      outfile: child,
      bundle: true,
      platform: 'node',
      format: 'esm',
      packages: 'external',
      logLevel: 'error',
      plugins: [replacing(patchedFiles(root, mutation.patch))],
    })
    const asked = mutation.scenarios.map((name) => `${name}=${seedsOf[name] ?? seeds}`)
    const until = check === undefined ? (quick ? 'first' : 'all') : `check=${check}`
    return await found(
      spawn(process.execPath, [child, String(seconds), until, ...asked], {
        cwd: root,
        stdio: ['ignore', 'pipe', 'pipe'],
      }),
      timeoutMs,
    )
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

/** Node's exit code when nothing is left to do and a promise is still awaited. It prints nothing. */
const unsettled = 13

/** About 25 days. `setTimeout` fires at once if its delay is longer. */
const maxTimeoutMs = 2 ** 31 - 1

const found = async (child: ReturnType<typeof spawn>, timeoutMs: number): Promise<Outcome> => {
  const deadline = setTimeout(() => child.kill('SIGKILL'), Math.min(timeoutMs, maxTimeoutMs))
  let out = ''
  let err = ''
  child.stdout!.on('data', (bytes: Buffer) => (out += bytes.toString()))
  child.stderr!.on('data', (bytes: Buffer) => (err += bytes.toString()))
  const [code, signal] = (await once(child, 'close')) as [number | null, string | null]
  clearTimeout(deadline)
  if (code === unsettled) throw new Error('a scenario waits for something that never comes')
  if (code !== 0 && signal !== 'SIGKILL') throw new Error(`the scenarios did not run: ${err}`)
  const told = out
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line) as Partial<Caught> & { readonly scenario?: string; readonly seeds: number })
  return {
    caught: told.filter((it): it is Caught => it.check !== undefined),
    histories: Object.fromEntries(told.flatMap(({ scenario, seeds }) => (scenario === undefined ? [] : [[scenario, seeds]]))),
  }
}
