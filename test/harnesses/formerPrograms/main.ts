import { spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { pathToFileURL } from 'node:url'
import { tool } from '../../../bench/tool.js'
import { exampleProjectsIn, publicTestsIn, unpackOverBuild } from './checkout.js'
import { expectedDifferencesOf, lastRelease, surprisesIn, type Verdict } from './differences.js'

const { from } = tool('former-programs', 'Runs the tests, examples and documented programs of a release against the present build.')
  .option('--from <RELEASE>', 'the number of a release, or a commit', lastRelease)
  .parse()
  .opts<{ readonly from: string }>()

const folder = realpathSync(mkdtempSync(join(tmpdir(), 'rxraft-former-')))
process.once('exit', () => rmSync(folder, { recursive: true, force: true }))

/** It only ends a hang. */
const timeout = 20 * 60_000

/** Runs Node in the release. It must succeed, and print `prints` if that is given. */
const runNode = (name: string, args: ReadonlyArray<string>, prints?: string): Verdict => {
  const { status, stdout, stderr, error } = spawnSync(process.execPath, args, {
    cwd: folder,
    encoding: 'utf8',
    timeout,
    maxBuffer: 1 << 28,
  })
  if (status !== 0) return { name, failure: `${stdout}${stderr}${error?.message ?? ''}` }
  return { name, failure: prints === undefined || stdout === prints ? null : `The page says:\n${prints}It is:\n${stdout}` }
}

const write = (name: string, text: string): string => {
  writeFileSync(join(folder, name), text)
  return name
}

const compileExamples = (): ReadonlyArray<Verdict> =>
  exampleProjectsIn(folder).map((project) => runNode(project, ['node_modules/@typescript/native/bin/tsc', '-p', project]))

interface Documented {
  readonly cluster: string
  readonly programs: ReadonlyArray<{ readonly program: string; readonly prints: string }>
  readonly tests: ReadonlyArray<string>
}

const runDocumented = async (): Promise<ReadonlyArray<Verdict>> => {
  const { cluster, programs, tests } = (await import(pathToFileURL(join(folder, 'tools/readmePrograms.js')).href)) as Documented
  write('cluster.mjs', cluster)
  return [
    ...programs.map(({ program, prints }, i) => runNode(`documented program ${i + 1}`, [write('readme.mjs', program)], prints)),
    ...tests.map((test, i) => runNode(`documented test ${i + 1}`, ['--test', write('readme.test.mjs', test)])),
  ]
}

interface JestFile {
  readonly name: string
  readonly status: string
  readonly message: string
  readonly assertionResults: ReadonlyArray<{ readonly fullName: string; readonly failureMessages: ReadonlyArray<string> }>
}

/** `test/docs.test.ts` loads no entry point, but compiles each block of the manual against them. */
const runTests = (): ReadonlyArray<Verdict> => {
  const config = write(
    'former.config.mjs',
    "import { unit } from './jest.config.mjs'\nexport default { ...unit, modulePathIgnorePatterns: [], testTimeout: 30_000 }\n",
  )
  const flags = ['--config', config, '--runInBand', '--json', '--outputFile=results.json', '--runTestsByPath']
  const files = ['test/docs.test.ts', ...publicTestsIn(folder)]
  console.log(files.join('\n'))
  const jest = runNode('jest', ['--experimental-vm-modules', 'node_modules/jest/bin/jest.js', ...flags, ...files])
  const results = join(folder, 'results.json')
  if (!existsSync(results)) return [jest]
  return (JSON.parse(readFileSync(results, 'utf8')) as { readonly testResults: ReadonlyArray<JestFile> }).testResults.flatMap(verdictsOf)
}

const verdictsOf = ({ name, status, message, assertionResults }: JestFile): ReadonlyArray<Verdict> => {
  const file = relative(folder, name)
  const tests = assertionResults.map(({ fullName, failureMessages }) => ({
    name: `${file}: ${fullName}`,
    failure: failureMessages[0] ?? null,
  }))
  const hasFailedOutsideTests = status === 'failed' && tests.every(({ failure }) => failure === null)
  return hasFailedOutsideTests ? [{ name: file, failure: message }] : tests
}

unpackOverBuild(from, folder)
const verdicts = [...compileExamples(), ...(await runDocumented()), ...runTests()]
const surprises = surprisesIn(verdicts, expectedDifferencesOf(from))
for (const surprise of surprises) console.error(`\n✗ ${surprise}`)
console.log(`\n${verdicts.length} checks of ${from} have run, with ${surprises.length} unexpected results.`)
if (surprises.length > 0) {
  console.error('Restore what has worked. If a change corrects a wrong result, say which in test/harnesses/formerPrograms/differences.ts.')
  process.exitCode = 1
}
