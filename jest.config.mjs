const shared = {
  testEnvironment: '<rootDir>/tools/jestEnvironment.js',
  extensionsToTreatAsEsm: ['.ts'],
  modulePathIgnorePatterns: ['<rootDir>/dist'],
  setupFiles: ['<rootDir>/test/propertySeed.ts'],
  moduleNameMapper: {
    '^rxraft$': '<rootDir>/streams/index.ts',
    '^rxraft/(core|kv|node|testing|lab|sinks|etcd|store|ws|level)$': '<rootDir>/streams/$1.ts',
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

// Two projects, because only the second needs the build: jest runs a project's global setup only when it runs one of its tests.
export default {
  projects: [
    {
      ...shared,
      displayName: 'unit',
      testMatch: ['<rootDir>/{test,marbles}/**/*.test.ts'],
      testPathIgnorePatterns: ['/node_modules/', '<rootDir>/test/e2e/'],
    },
    {
      ...shared,
      displayName: 'e2e',
      testMatch: ['<rootDir>/test/e2e/**/*.test.ts'],
      globalSetup: '<rootDir>/tools/buildOnce.js',
    },
  ],
  testSequencer: '<rootDir>/tools/jestOrder.js',
  testTimeout: 30_000,
  coverageProvider: 'v8',
}
