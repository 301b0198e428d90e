import { describe, expect, it, jest } from '@jest/globals'
import { fuzzPages } from './pages.js'
import { fuzzPorts } from './ports.js'

// It reads the package's version from beside the build.
jest.unstable_mockModule('../../../cli/version.js', () => ({ version: () => '0.0.0' }))
const { fuzzCommands } = await import('./commands.js')

// More: SEED=$RANDOM ROUNDS=50 npm run jest -- test/harnesses/fuzz/requests.test.ts
const seed = Number(process.env['SEED'] ?? 1)
const rounds = Number(process.env['ROUNDS'] ?? 2)
const limitMs = 60_000 + 5_000 * rounds

describe('no request ends a server or meets a bug, also while it starts and stops', () => {
  it.each([
    { isSharded: false, hasUsers: true },
    { isSharded: true, hasUsers: false },
  ])(
    "at the HTTP port and at etcd's port: %j",
    async (store) => {
      expect(await fuzzPorts({ ...store, seed, rounds })).toEqual([])
    },
    limitMs,
  )

  it(
    'from a page',
    async () => {
      expect(await fuzzPages(seed, 50 * rounds)).toEqual([])
    },
    limitMs,
  )

  it(
    'from the command line, which ends with a sentence',
    async () => {
      expect(await fuzzCommands(seed, 4 * rounds)).toEqual([])
    },
    limitMs,
  )
})
