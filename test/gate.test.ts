import { afterAll, expect, it } from '@jest/globals'
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const folder = mkdtempSync(join(tmpdir(), 'rxraft-gate-'))
afterAll(() => rmSync(folder, { recursive: true }))

/** What `jest --json` writes for files that took so many seconds. */
const run = (name: string, numFailedTests: number, seconds: ReadonlyArray<number>): string => {
  const testResults = seconds.map((s) => ({ name: `${name}${s}`, startTime: 0, endTime: s * 1_000 }))
  writeFileSync(join(folder, name), JSON.stringify({ numPassedTests: 5, numFailedTests, numRuntimeErrorTestSuites: 0, testResults }))
  return join(folder, name)
}

const summary = (...given: ReadonlyArray<string>): ReadonlyArray<string> =>
  execFileSync(process.execPath, ['tools/testSummary.js', ...given], { encoding: 'utf8' })
    .trimEnd()
    .split('\n')

it('the gate ends with the ten slowest files of all runs, and their sums', () => {
  const lines = summary('1', run('a', 2, [1, 3, 5, 7, 9, 11]), run('b', 1, [2, 4, 6, 8, 10, 12]))
  expect(lines.slice(1, -1).map((line) => parseInt(line))).toEqual([12, 11, 10, 9, 8, 7, 6, 5, 4, 3])
  expect(lines.at(-1)).toBe('10 passed, 3 failed')
})

it('a step that fails, or a run that leaves no result, counts as one failure', () => {
  expect(summary('0', run('a', 0, [1])).at(-1)).toBe('5 passed, 0 failed')
  expect(summary('124', run('a', 0, [1]), join(folder, 'missing')).at(-1)).toBe('5 passed, 1 failed')
})
