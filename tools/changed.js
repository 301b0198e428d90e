/**
 * Chooses what `.ci/run changed` checks. `node tools/changed.js files` prints the changed files, each on a line. `tests`
 * prints the test files that mirror them, and `quick` the quick tests that they can reach.
 *
 * The change is what is not committed, and also the last commit if no tracked file has changed. With `SINCE=COMMIT`, it
 * is all since that commit.
 */
import { execFileSync } from 'node:child_process'
import { existsSync, globSync, readFileSync } from 'node:fs'
import { posix } from 'node:path'

const git = (command, ...args) =>
  execFileSync('git', [command, '-z', ...args], { encoding: 'utf8' })
    .split('\0')
    .filter((path) => path !== '')

/** A moved file counts at both of its places. */
const trackedSince = (commit) => git('diff', '--name-only', '--no-renames', commit, '--')

/** A new file alone may be a stray note, so it does not hide the last commit. */
const base = process.env.SINCE || (trackedSince('HEAD').length > 0 ? 'HEAD' : 'HEAD~')
const changed = [...trackedSince(base), ...git('ls-files', '--others', '--exclude-standard')]

/** The folders of tests that do not have the name of their subject. */
const otherMirrors = {
  '.ci/': 'test/tools',
  '.github/': 'test/tools',
  'bin/': 'test/cli',
  'streams/products/store/react/': 'test/products/store/query',
  'README.md': 'test/docs',
  'docs/': 'test/examples',
}

/** These read the whole source, so a change in any folder can break them. */
const ofWholeSource = [
  'test/project/layout.test.ts',
  'test/project/tidy.test.ts',
  'test/project/surface.test.ts',
  'test/harnesses/mutations/patches.test.ts',
]

const isTest = (path) => path.endsWith('.test.ts')
const testsIn = (folder) => globSync('*.test.ts', { cwd: folder }).map((name) => `${folder}/${name}`)

/** The tests of a folder, or of the nearest one above it that has some. */
const nearestTests = (folder) => {
  const tests = testsIn(folder)
  return tests.length > 0 || !folder.includes('/') ? tests : nearestTests(posix.dirname(folder))
}

const mirrorOf = (path) => posix.dirname(path.startsWith('marbles/') ? path : `test/${path.replace(/^(src|streams|test)\//, '')}`)

const mirroringTests = (path) => [
  ...nearestTests(mirrorOf(path)),
  ...Object.entries(otherMirrors).flatMap(([subject, folder]) => (path.startsWith(subject) ? testsIn(folder) : [])),
]

const listed = (name) => new Set(readFileSync(`test/${name}.txt`, 'utf8').split(/\s+/))

/** The quick tests run anyway. A test with real processes, or one of the release check, runs only if it has changed itself. */
const testsFor = (paths) => {
  const [quick, long] = [listed('quick'), listed('release')]
  const mirroring = paths.filter((path) => !isTest(path)).flatMap(mirroringTests)
  const short = mirroring.filter((path) => !long.has(path) && !path.startsWith('test/e2e/'))
  return [
    ...new Set([...paths.filter(isTest), ...short, ...(paths.some((path) => /\.tsx?$/.test(path)) ? ofWholeSource : [])]).difference(quick),
  ]
}

const isProduct = (path) => /^(src|streams|test)\/products\//.test(path)

/** The tests of `replica` and `testing` also run a store, so they are not among these. */
const testsOnlyLibrary = (path) =>
  /^test\/(base|idempotency|loop|network|raft|scan|server|sinks|stateMachine|storage|values|wire)\//.test(path)

/** The library imports nothing from the products (test/project/layout.test.ts), so their changes cannot break it. */
const quickTestsFor = (paths) => [...listed('quick')].filter((test) => !(paths.every(isProduct) && testsOnlyLibrary(test)))

const paths = { files: () => changed, tests: () => testsFor(changed), quick: () => quickTestsFor(changed) }[process.argv[2]]()
for (const path of paths.filter((path) => existsSync(path)).toSorted()) console.log(path)
