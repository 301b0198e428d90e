/**
 * `npm run harness -- test-lists`: runs all tests that need no build, and lists those that use no real clock and no
 * socket in test/computing.txt. It also prints the processor time of the quick files, and fails beyond their budget.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const budgetSeconds = 100

const folder = mkdtempSync(join(tmpdir(), 'rxraft-measure-'))
const MEASURED = join(folder, 'files.jsonl')
try {
  const flags = ['--env=./tools/measuringEnvironment.js', '--ignoreProjects', 'loads', 'long-loads', 'processes', 'long-processes']
  execFileSync('npm', ['run', 'jest', '--', ...flags], { stdio: 'inherit', env: { ...process.env, MEASURED } })
  const files = readFileSync(MEASURED, 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
  const computing = files.filter(({ isReal }) => !isReal).map(({ path }) => `${path}\n`)
  writeFileSync('test/computing.txt', computing.sort().join(''))
  console.log(`Of ${files.length} files, ${computing.length} only compute.`)

  const listed = readFileSync('test/quick.txt', 'utf8').split(/\s+/)
  const quick = files.filter(({ path }) => listed.includes(path)).sort((a, b) => a.seconds - b.seconds)
  for (const { path, seconds } of quick) console.log(`${seconds.toFixed(1).padStart(6)} s  ${path}`)
  const total = quick.reduce((sum, { seconds }) => sum + seconds, 0)
  console.log(`The quick files take ${Math.ceil(total)} of ${budgetSeconds} processor seconds.`)
  if (total > budgetSeconds) throw new Error('`npm test` is over its budget: take files out of test/quick.txt. The gate still runs them.')
} finally {
  rmSync(folder, { recursive: true })
}
