import { readFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'

const shared = {
  testEnvironment: '<rootDir>/tools/jestEnvironment.js',
  extensionsToTreatAsEsm: ['.ts'],
  modulePathIgnorePatterns: ['<rootDir>/dist'],
  setupFiles: ['<rootDir>/test/propertySeed.ts'],
  moduleNameMapper: {
    '^rxraft$': '<rootDir>/streams/index.ts',
    '^rxraft/(core|kv|node|testing|lab|sinks|etcd|store|ws|react|level)$': '<rootDir>/streams/$1.ts',
    '^(\\.{1,2}/.*)\\.js$': '$1',
  },
  transform: {
    '^.+\\.ts$': [
      '@swc/jest',
      {
        swcrc: false,
        sourceMaps: 'inline',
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

/** The files of `npm test`. `npm run harness -- quick-tests` writes this list. */
const quick = readFileSync(new URL('test/quick.txt', import.meta.url), 'utf8')
  .split(/\s+/)
  .filter((path) => path !== '')
  .map((path) => `<rootDir>/${path}`)

export default {
  projects: [
    { ...unit, displayName: 'quick', testMatch: quick },
    { ...unit, displayName: 'slow', testPathIgnorePatterns: [...unit.testPathIgnorePatterns, ...quick] },
    // Jest runs a project's global setup only when it runs one of its tests.
    { ...shared, displayName: 'e2e', testMatch: ['<rootDir>/test/e2e/**/*.test.ts'], globalSetup: '<rootDir>/tools/buildOnce.js' },
  ],
  // One more than there are cores: many tests wait for processes, disks and clocks.
  maxWorkers: Math.min(availableParallelism() + 1, 8),
  // Node never frees the ES modules of a test file, so a worker is replaced before its collections cause elections.
  workerIdleMemoryLimit: '700MB',
  testTimeout: 30_000,
  coverageProvider: 'v8',
}
