/**
 * `npm run test:measure`: runs all tests that need no build, and writes the list of the quick ones. Those are the
 * marbles, and the cheapest files that use no real clock, socket or process. Their processor time is a fixed share of
 * that of all files, so the list hardly depends on the machine.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const share = 0.1

const folder = mkdtempSync(join(tmpdir(), 'rxraft-measure-'))
const MEASURED = join(folder, 'files.jsonl')
try {
  const flags = ['--selectProjects', 'quick', 'slow', '--env=./tools/measuringEnvironment.js']
  execFileSync('npm', ['run', 'jest', '--', ...flags], { stdio: 'inherit', env: { ...process.env, MEASURED } })
  const files = readFileSync(MEASURED, 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
  const rank = ({ path, cpuMs }) => (path.startsWith('marbles/') ? 0 : cpuMs)
  let leftMs = share * files.reduce((sum, { cpuMs }) => sum + cpuMs, 0)
  const quick = files
    .filter(({ isReal }) => !isReal)
    .sort((a, b) => rank(a) - rank(b))
    .filter(({ cpuMs }) => (leftMs -= cpuMs) >= 0)
  const lines = quick.map(({ path }) => `${path}\n`).sort()
  writeFileSync('test/quick.txt', lines.join(''))
  console.log(`${quick.length} of ${files.length} files are quick.`)
} finally {
  rmSync(folder, { recursive: true })
}
