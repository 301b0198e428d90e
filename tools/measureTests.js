/**
 * `npm run harness -- quick-tests`: runs all tests that need no build, and writes the list of the quick ones. Those are the
 * files that it must cover, and the cheapest others that use no real clock, socket or process. The processor time of
 * the others is a fixed share of that of all files, so the list hardly depends on the machine.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const share = 0.1

/** The marbles, the store, autopilot and pages. Pages have real sockets in most tests, so four of those count too. */
const isCovered = ({ path, isReal }) =>
  (isReal ? /^test\/ws\/(pages|offline|serveStore|sessions)\./ : /^(marbles|test\/(store|autopilot|ws))\//).test(path)

const folder = mkdtempSync(join(tmpdir(), 'rxraft-measure-'))
const MEASURED = join(folder, 'files.jsonl')
try {
  const flags = ['--selectProjects', 'quick', 'slow', '--env=./tools/measuringEnvironment.js']
  execFileSync('npm', ['run', 'jest', '--', ...flags], { stdio: 'inherit', env: { ...process.env, MEASURED } })
  const files = readFileSync(MEASURED, 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
  let leftMs = share * files.reduce((sum, { cpuMs }) => sum + cpuMs, 0)
  const cheapest = files
    .filter((file) => !file.isReal && !isCovered(file))
    .sort((a, b) => a.cpuMs - b.cpuMs)
    .filter(({ cpuMs }) => (leftMs -= cpuMs) >= 0)
  const quick = [...files.filter(isCovered), ...cheapest]
  const lines = quick.map(({ path }) => `${path}\n`).sort()
  writeFileSync('test/quick.txt', lines.join(''))
  console.log(`${quick.length} of ${files.length} files are quick.`)
} finally {
  rmSync(folder, { recursive: true })
}
