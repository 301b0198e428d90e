/**
 * The end of the gate: the time of each test file with the slowest last, the failures, and a last line that says how
 * many tests passed and failed.
 * Its arguments are the exit status of the gate, and the files that `jest --json` has written.
 */
import { existsSync, readFileSync } from 'node:fs'
import { relative } from 'node:path'

const [status, ...paths] = process.argv.slice(2)
const runs = paths.filter((path) => existsSync(path)).map((path) => JSON.parse(readFileSync(path, 'utf8')))
const sum = (field) => runs.reduce((total, run) => total + run[field], 0)

const timings = runs
  .flatMap(({ testResults }) => testResults)
  .map(({ name, startTime, endTime }) => ({ path: relative('.', name), seconds: (endTime - startTime) / 1_000 }))
  .sort((a, b) => a.seconds - b.seconds)
if (timings.length > 0) console.log('The test files, with the slowest last:')
for (const { path, seconds } of timings) console.log(`${seconds.toFixed(1).padStart(6)} s  ${path}`)

// A long output is often cut down to its end.
for (const { name, status, message } of runs.flatMap(({ testResults }) => testResults))
  if (status === 'failed') console.log(`FAIL ${relative('.', name)}\n${message.slice(0, 1_000)}`)

// A step that fails outside of the tests counts as one failure.
const failed = Math.max(sum('numFailedTests') + sum('numRuntimeErrorTestSuites'), status === '0' ? 0 : 1)
console.log(`${sum('numPassedTests')} passed, ${failed} failed`)
