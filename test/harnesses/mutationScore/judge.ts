import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { defer, filter, from, lastValueFrom, mergeMap, toArray } from 'rxjs'
import { importsOf, reachedFrom, type Source } from '../../project/tidy/source.js'
import type { Instrumented, Mutant } from './instrumented.js'

/**
 * A mutant has survived if the tests that meet it see nothing in so much time of the processor. So other work on the
 * machine does not change the score.
 */
const enoughMs = 30_000
/** Slower tests do not run: quicker ones meet the same source. This is time of the processor, too. */
const slowMs = 30_000
/** A test that is not over by then waits for something that does not come. */
const stuckMs = 120_000
/** A mutant may make a test wait for ever. This is what a test may take that takes `ms` without one. */
const limitMs = (ms: number): number => 10_000 + 5 * ms

/** What a file of tests does without a mutant. */
interface Trial {
  readonly test: string
  /** The files that it imports itself. */
  readonly imports: ReadonlySet<string>
  readonly ms: number
  /** The time of the processor. */
  readonly cpuMs: number
  /** How often it meets each mutant, by id. */
  readonly hits: Readonly<Record<string, number>>
  /** How many mutants of each source it meets. */
  readonly met: ReadonlyMap<Source, number>
}

/** How a file of tests ended, and how long it took. */
interface Ended {
  readonly how: 'success' | 'failure' | 'late'
  readonly ms: number
}

/** All processes stood still if there is such a gap between two looks at the clock. A paused container does that. */
const pauseMs = 5_000

/** Runs `test` in the copy. After a pause its timers were late, so it runs again. */
const endOf = async (directory: string, test: string, variables: NodeJS.ProcessEnv, timeoutMs: number): Promise<Ended> => {
  const jest = [
    'node_modules/jest/bin/jest.js',
    '--config=test/harnesses/mutationScore/jest.config.js',
    '--runInBand',
    '--runTestsByPath',
    test,
  ]
  const startedAt = performance.now()
  let seenAt = startedAt
  let wasPaused = false
  const look = (): void => {
    const now = performance.now()
    wasPaused ||= now - seenAt > pauseMs
    seenAt = now
  }
  const looking = setInterval(look, 1_000)
  const child = spawn(process.execPath, ['--experimental-vm-modules', ...jest], {
    cwd: directory,
    env: { ...process.env, ...variables },
    stdio: 'ignore',
    timeout: timeoutMs,
    killSignal: 'SIGKILL',
  })
  const [code] = (await once(child, 'close')) as [number | null]
  look()
  clearInterval(looking)
  if (wasPaused) return endOf(directory, test, variables, timeoutMs)
  return { how: code === 0 ? 'success' : code === null ? 'late' : 'failure', ms: Math.ceil(seenAt - startedAt) }
}

/** Runs each file of tests once without a mutant. Those that fail, or are slow, could say nothing about one. */
export const tried = (
  { directory, mutants }: Instrumented,
  tests: ReadonlyArray<string>,
  workers: number,
): Promise<ReadonlyArray<Trial>> => {
  const sources = new Map(mutants.map(({ id, source }) => [id, source]))
  const tryOne = async (test: string, i: number): Promise<Trial | null> => {
    const HITS_FILE = join(directory, `hits-${i}.json`)
    const { how, ms } = await endOf(directory, test, { HITS_FILE }, stuckMs)
    if (how !== 'success') return null
    const { cpuMs, hits } = JSON.parse(readFileSync(HITS_FILE, 'utf8')) as Pick<Trial, 'cpuMs' | 'hits'>
    if (cpuMs > slowMs) return null
    const met = new Map<Source, number>()
    for (const id of Object.keys(hits)) met.set(sources.get(id)!, (met.get(sources.get(id)!) ?? 0) + 1)
    const imports = new Set(importsOf(reachedFrom(test)[0]!).map(({ target }) => target))
    return { test, imports, ms, cpuMs, hits, met }
  }
  const trial$ = from(tests).pipe(
    mergeMap((test, i) => defer(() => tryOne(test, i)), workers),
    filter((trial) => trial !== null),
  )
  return lastValueFrom(trial$.pipe(toArray()))
}

/** How much a file of tests is about a source: it imports it, meets most of it, and little else. */
const interestIn = (source: Source, { imports, hits, met }: Trial): number =>
  ((imports.has(source.path) ? 10 : 1) * (met.get(source) ?? 0) ** 2) / Object.keys(hits).length

/**
 * True if the test fails with the mutant, or waits for ever. One that is late runs again without the mutant: if that is
 * slow too, other work began meanwhile, and the mutant gets more time.
 */
const notices = async (directory: string, test: string, variables: NodeJS.ProcessEnv, ms: number): Promise<boolean> => {
  const { how } = await endOf(directory, test, variables, limitMs(ms))
  if (how !== 'late') return how === 'failure'
  const { ms: nowMs } = await endOf(directory, test, {}, stuckMs)
  return nowMs < 2 * ms || notices(directory, test, variables, nowMs)
}

/**
 * The files of tests that meet the mutant and see nothing wrong, or null if one sees it. Those that are most about its
 * source run first.
 */
export const missedBy = async (
  directory: string,
  { id, source }: Mutant,
  trials: ReadonlyArray<Trial>,
): Promise<ReadonlyArray<string> | null> => {
  const meeting = trials.filter(({ hits }) => id in hits).sort((a, b) => interestIn(source, b) - interestIn(source, a))
  const missed: string[] = []
  let leftMs = enoughMs
  for (const { test, ms, cpuMs, hits } of meeting) {
    const variables = { __STRYKER_ACTIVE_MUTANT__: id, HIT_LIMIT: String(1_000 + 100 * hits[id]!) }
    if (await notices(directory, test, variables, ms)) return null
    missed.push(test)
    leftMs -= cpuMs
    if (leftMs < 0) break
  }
  return missed
}
