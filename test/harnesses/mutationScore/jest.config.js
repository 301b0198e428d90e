/** Runs unit tests on a copy of the source that holds mutants. */
import config, { unit } from '../../../jest.config.mjs'

export default {
  ...unit,
  rootDir: '../../..',
  testEnvironment: '<rootDir>/test/harnesses/mutationScore/environment.js',
  testTimeout: config.testTimeout,
  setupFilesAfterEnv: ['<rootDir>/test/harnesses/mutationScore/hits.ts'],
}
