/**
 * The end of the gate: the ten slowest test files, and a last line that says how many tests passed and failed. Its
 * arguments are the exit status of the gate, and the files that `jest --json` has written.
 */
import { existsSync, readFileSync } from 'node:fs'
import { relative } from 'node:path'

const [status, ...paths] = process.argv.slice(2)
const runs = paths.filter((path) => existsSync(path)).map((path) => JSON.parse(readFileSync(path, 'utf8')))
const sum = (field) => runs.reduce((total, run) => total + run[field], 0)

const slowest = runs
  .flatMap(({ testResults }) => testResults)
  .map(({ name, startTime, endTime }) => ({ path: relative('.', name), seconds: (endTime - startTime) / 1_000 }))
  .sort((a, b) => b.seconds - a.seconds)
  .slice(0, 10)
if (slowest.length > 0) console.log('The slowest test files:')
for (const { path, seconds } of slowest) console.log(`${seconds.toFixed(0).padStart(5)} s  ${path}`)

// A step that fails outside of the tests counts as one failure.
const failed = Math.max(sum('numFailedTests') + sum('numRuntimeErrorTestSuites'), status === '0' ? 0 : 1)
console.log(`${sum('numPassedTests')} passed, ${failed} failed`)
