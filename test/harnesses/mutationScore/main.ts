import { Argument } from 'commander'
import { readdirSync, rmSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { from, lastValueFrom, mergeMap } from 'rxjs'
import { say, tell } from '../../../bench/report.js'
import { count, tool } from '../../../bench/tool.js'
import { seeded } from '../../../streams/testing/random.js'
import { reachedFrom, type Source, sourcesIn } from '../../project/tidy/source.js'
import { harmless } from './harmless.js'
import { instrument, type Mutant } from './instrumented.js'
import { missedBy, tried } from './judge.js'

/*
 * `npm run harness -- mutation-score`: how many small changes of the source the tests notice. For each mutant, the unit
 * tests that cover its source best run first. It survives if they notice nothing in 30 seconds of processor time. An
 * endless loop counts as noticed. The targets are 90 % in src, and 85 % elsewhere.
 */

const rooms = readdirSync('streams', { withFileTypes: true }).flatMap((entry) => (entry.isDirectory() ? [`streams/${entry.name}`] : []))
const all = ['src', ...rooms]

const program = tool('mutation-score', 'Tells how many small changes of the source the tests notice. Exits with 1 below the targets.')
  .addArgument(new Argument('[paths...]', 'folders, files or lines (src/raft/quorum.ts:12)').default(all, 'src and each folder of streams'))
  .option('--mutants <N>', 'drawn from each path', count, 40)
  .option('--seed <N>', 'decides which', count, 1)
  .option('--tests <PATHS...>', 'only the unit tests in these folders or files', ['marbles', 'test'])
  .option('--workers <N>', 'mutants at the same time', count, availableParallelism())
  .option('--harmless', 'only list the survivors that are known to make no difference')
  .option('--json', 'the result as one line of JSON, last, on stdout', false)
  .parse()
if (program.opts<{ harmless?: true }>().harmless) {
  for (const { files, change, why } of harmless()) console.log(`${files.join(', ')}: ${change} (${why})`)
  process.exit(0)
}
interface Options {
  readonly mutants: number
  readonly seed: number
  readonly tests: ReadonlyArray<string>
  readonly workers: number
  readonly json: boolean
}
const { mutants: most, seed, tests: places, workers, json } = program.opts<Options>()
const asked = program.processedArgs[0] as ReadonlyArray<string>
const sources = sourcesIn('src', 'streams')
/** `asked` is a folder, a file, or a line of a file: `src/raft/quorum.ts:12`. */
const isIn = (asked: string, { path }: Source, line?: number): boolean => {
  const [place, wanted] = asked.split(':') as [string, string?]
  return `${path}/`.startsWith(`${place}/`) && (wanted === undefined || line === undefined || line === Number(wanted))
}
const missing = asked.find((path) => !sources.some((source) => isIn(path, source)))
if (missing !== undefined) program.error(`error: ${missing} is no source of src or streams`)

/** Some of the mutants, each as likely as any other. */
const drawn = (mutants: ReadonlyArray<Mutant>): ReadonlyArray<Mutant> => {
  const random = seeded(seed)
  const places = new Map(mutants.map((mutant) => [mutant, random()]))
  return [...mutants].sort((a, b) => places.get(a)! - places.get(b)!).slice(0, most)
}

const short = (text: string): string => text.replace(/\s+/g, ' ').slice(0, 90)

const chosenSources = sources.filter((source) => asked.some((path) => isIn(path, source)))
/** The unit tests that reach one of them through their imports. */
const tests = sourcesIn('marbles', 'test')
  .filter((source) => places.some((place) => isIn(place, source)))
  .filter(({ path }) => path.endsWith('.test.ts') && !path.startsWith('test/e2e/'))
  .filter(({ path }) => reachedFrom(path).some((source) => chosenSources.includes(source)))
  .map(({ path }) => path)

const report: Record<string, { readonly mutants: number; readonly score: number; readonly survivors: ReadonlyArray<string> }> = {}
const instrumented = await instrument(process.cwd(), chosenSources)
const { directory, mutants } = instrumented
try {
  tell(`${tests.length} files of tests run once without a mutant`)
  const trials = await tried(instrumented, tests, workers)
  const others = tests.filter((path) => !trials.some(({ test }) => test === path))
  tell(`${trials.length} of them succeeded in time${others.length > 0 ? `, but not ${others.join(', ')}` : ''}`)
  for (const path of asked) {
    const chosen = drawn(mutants.filter(({ source, line }) => isIn(path, source, line)))
    if (chosen.length === 0) {
      tell(`${path} has nothing to change`)
      continue
    }
    const survivors: string[] = []
    const judge = async (mutant: Mutant): Promise<void> => {
      const missed = await missedBy(directory, mutant, trials)
      if (missed === null) return
      const { source, line, original, replacement } = mutant
      survivors.push(`${source.path}:${line}  ${short(original)}  →  ${short(replacement)}`)
      say(`  ${survivors.at(-1)}  (${missed.length} files of tests meet it)`)
    }
    await lastValueFrom(from(chosen).pipe(mergeMap(judge, workers)), { defaultValue: undefined })
    const score = Math.floor((100 * (chosen.length - survivors.length)) / chosen.length)
    const target = path.startsWith('src') ? 90 : 85
    report[path] = { mutants: chosen.length, score, survivors }
    tell(`${path}: the tests notice ${score} % of ${chosen.length} mutants${score < target ? `; the target is ${target} %` : ''}`)
    if (score < target) process.exitCode = 1
  }
} finally {
  rmSync(directory, { recursive: true, force: true })
}
if (json) console.log(JSON.stringify({ seed, paths: report }))
