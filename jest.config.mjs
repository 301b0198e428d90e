import { readFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { bundledLibraries } from './tools/jestLibraries.js'

const shared = {
  testEnvironment: '<rootDir>/tools/jestEnvironment.js',
  extensionsToTreatAsEsm: ['.ts'],
  modulePathIgnorePatterns: ['<rootDir>/dist'],
  setupFiles: ['<rootDir>/test/propertySeed.ts'],
  moduleNameMapper: {
    '^rxraft$': '<rootDir>/streams/index.ts',
    '^rxraft/(core|kv|node|testing|lab|sinks|etcd|store|ws|react|level)$': '<rootDir>/streams/$1.ts',
    '^(\\.{1,2}/.*)\\.js$': '$1',
    ...bundledLibraries,
  },
  transform: {
    '^.+\\.ts$': [
      '@swc/jest',
      {
        swcrc: false,
        sourceMaps: true,
        module: { type: 'es6' },
        jsc: { target: 'es2022', parser: { syntax: 'typescript' }, transform: { useDefineForClassFields: false } },
      },
    ],
  },
}

/** All tests that need no build. */
export const unit = {
  ...shared,
  testMatch: ['<rootDir>/{test,marbles}/**/*.test.ts'],
  testPathIgnorePatterns: ['/node_modules/', '<rootDir>/test/e2e/'],
}

const listed = (name) =>
  readFileSync(new URL(`test/${name}.txt`, import.meta.url), 'utf8')
    .split(/\s+/)
    .filter((path) => path !== '')
    .map((path) => `<rootDir>/${path}`)

/** The files of `npm test`. They have a fixed budget (docs/inside/checks.md). */
const quick = listed('quick')
/** The files that use no socket and no real clock. Their environment sees to that. */
const computing = listed('computing')

const quickReal = quick.filter((path) => !computing.includes(path))

/** The files that only the release check runs. */
const long = listed('release')

const project = (displayName, testMatch, without, testEnvironment = unit.testEnvironment) => ({
  ...unit,
  displayName,
  testMatch,
  testPathIgnorePatterns: [...unit.testPathIgnorePatterns, ...without],
  testEnvironment,
})

const checked = '<rootDir>/tools/computingEnvironment.js'

/** Each of these files keeps several cores busy for minutes, and would starve the processes of the others. */
const loads = ['cluster', 'etcdUnderLoad', 'heap', 'incident', 'sim', 'ticketsDeployed', 'underLoad'].map(
  (name) => `<rootDir>/test/e2e/${name}.test.ts`,
)

/** Jest runs a project's global setup only when it runs one of its tests. */
const built = { ...shared, globalSetup: '<rootDir>/tools/buildOnce.js' }

/** Two projects for one kind of test: `NAME` for the gate, and `long-NAME` for the release check. */
const split = (whole, isOfKind) => [
  { ...whole, testPathIgnorePatterns: [...whole.testPathIgnorePatterns, ...long] },
  { ...whole, displayName: `long-${whole.displayName}`, testMatch: long.filter(isOfKind) },
]
const hasProcesses = (path) => path.includes('/e2e/')

export default {
  // Each project has the name of its phase in `.ci/run`. The quick tests take two, because they have two environments.
  projects: [
    project('quick', quick, quickReal, checked),
    project('quick', quick, computing),
    ...split(project('computing', computing, quick, checked), (path) => computing.includes(path)),
    ...split(project('waiting', unit.testMatch, [...computing, ...quick]), (path) => !hasProcesses(path)),
    ...split({ ...built, displayName: 'loads', testMatch: loads, testPathIgnorePatterns: [] }, (path) => loads.includes(path)),
    ...split(
      { ...built, displayName: 'processes', testMatch: ['<rootDir>/test/e2e/**/*.test.ts'], testPathIgnorePatterns: loads },
      hasProcesses,
    ),
  ],
  // One more than there are cores: many tests wait for processes, disks and clocks.
  maxWorkers: Math.min(availableParallelism() + 1, 8),
  // Node never frees the ES modules of a test file, so a worker is replaced before its collections cause elections.
  workerIdleMemoryLimit: '700MB',
  testSequencer: '<rootDir>/tools/jestSequencer.js',
  testTimeout: 30_000,
  coverageProvider: 'v8',
}
