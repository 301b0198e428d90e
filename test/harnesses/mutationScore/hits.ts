import { afterAll } from '@jest/globals'
import { writeFileSync } from 'node:fs'

/*
 * Jest runs this before each file of tests. It counts how often the tests meet each mutant, and the time of the
 * processor. A mutant that they meet far more often than the source without mutants has made a loop without an end, and
 * throws.
 */

interface Switches {
  readonly hitCount: number
  readonly hitLimit: number
  readonly mutantCoverage?: { readonly static: Readonly<Record<string, number>> }
}
const world = globalThis as unknown as { __stryker__: Switches }
const { HITS_FILE, HIT_LIMIT } = process.env

world.__stryker__ = { hitCount: 0, hitLimit: Number(HIT_LIMIT ?? Infinity) }
if (HITS_FILE !== undefined)
  afterAll(() => {
    const { user, system } = process.cpuUsage()
    const cpuMs = Math.ceil((user + system) / 1_000)
    writeFileSync(HITS_FILE, JSON.stringify({ cpuMs, hits: world.__stryker__.mutantCoverage?.static ?? {} }))
  })
