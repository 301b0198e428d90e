/**
 * `npm run harness -- test-lists`: runs all tests that need no build, and writes two lists. The computing files use no
 * real clock and no socket. The quick files are those that `npm test` must cover, and the cheapest other computing
 * ones. Their time is a fixed share of that of all files, so the list hardly depends on the machine.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const share = 0.1

/** The marbles, the store, autopilot and pages. Pages have real sockets in most tests, so four of those count too. */
const isCovered = ({ path, isReal }) =>
  (isReal ? /^test\/store\/(serve\/(pages|serveStore|sessions)|page\/offline)\./ : /^(marbles|test\/(store|raft\/autopilot))\//).test(path)

const folder = mkdtempSync(join(tmpdir(), 'rxraft-measure-'))
const MEASURED = join(folder, 'files.jsonl')
try {
  const flags = ['--ignoreProjects', 'e2e', '--env=./tools/measuringEnvironment.js']
  execFileSync('npm', ['run', 'jest', '--', ...flags], { stdio: 'inherit', env: { ...process.env, MEASURED } })
  const files = readFileSync(MEASURED, 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
  let leftMs = share * files.reduce((sum, { ms }) => sum + ms, 0)
  const cheapest = files
    .filter((file) => !file.isReal && !isCovered(file))
    .sort((a, b) => a.ms - b.ms)
    .filter(({ ms }) => (leftMs -= ms) >= 0)
  const quick = [...files.filter(isCovered), ...cheapest]
  const computing = files.filter(({ isReal }) => !isReal)
  for (const [name, chosen] of Object.entries({ quick, computing }))
    writeFileSync(
      `test/${name}.txt`,
      chosen
        .map(({ path }) => `${path}\n`)
        .sort()
        .join(''),
    )
  console.log(`Of ${files.length} files, ${quick.length} are quick, and ${computing.length} only compute.`)
} finally {
  rmSync(folder, { recursive: true })
}
