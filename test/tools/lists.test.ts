import { execFileSync } from 'node:child_process'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, relative } from 'node:path'
import { expect, it } from '@jest/globals'

it.each(['test/quick.txt', 'test/computing.txt', 'test/release.txt'])(
  'every file of %s exists, since jest would skip a missing one without a word',
  (list) => {
    const listed = readFileSync(list, 'utf8').trim().split(/\s+/)
    expect(listed.filter((path) => !existsSync(path))).toEqual([])
  },
)

const quick = readFileSync('test/quick.txt', 'utf8').trim().split(/\s+/)

it.each([
  'test/raft/rules/section-5.3.test.ts',
  'marbles/scenarios.test.ts',
  'test/products/lab/lab.test.ts',
  'test/products/store/dispatch/dispatch.test.ts',
  'test/products/store/serve/pages.test.ts',
  'test/products/kv/server/kvServer.test.ts',
  'test/project/mainPaths.test.ts',
])('npm test runs %s', (path) => {
  expect(quick).toContain(path)
})

it('npm test has at most 80 files, because each loads its modules anew', () => {
  expect(quick.length).toBeLessThanOrEqual(80)
})

const testFiles = ['test', 'marbles']
  .flatMap((top) => readdirSync(top, { recursive: true, encoding: 'utf8' }).map((name) => `${top}/${name.replaceAll('\\', '/')}`))
  .filter((path) => /\.test\.tsx?$/.test(path))

it('each test file runs in the gate or in the release check', () => {
  const scripts = ['.ci/run', '.ci/release'].map((path) => readFileSync(path, 'utf8')).join('\n')
  // The gate runs `quick` through `npm test`. A run that names files does not count for its project.
  const projects = ['quick', ...[...scripts.matchAll(/--maxWorkers=.* --selectProjects ([\w-]+)/g)].map(([, name]) => name!)]
  const jest = ['node_modules/jest/bin/jest.js', '--listTests', '--json', '--selectProjects', ...projects]
  const listed = JSON.parse(execFileSync(process.execPath, jest, { encoding: 'utf8', stdio: 'pipe' })) as ReadonlyArray<string>
  expect(listed.map((path) => relative('.', path).replaceAll('\\', '/')).sort()).toEqual(testFiles.toSorted())
})

it('each folder of tests has the name of the folder that it tests', () => {
  const mirrored = testFiles.filter((path) => !/^marbles|^test\/(e2e|harnesses|isolation|project|releases)\//.test(path))
  const folders = new Set(mirrored.map((path) => dirname(path).slice('test/'.length)))
  expect([...folders].filter((folder) => !['src', 'streams', '.'].some((top) => existsSync(`${top}/${folder}`)))).toEqual([])
})
