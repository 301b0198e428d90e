import { afterAll, describe, expect, it } from '@jest/globals'
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'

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

it('the gate ends with the times of all files of all runs, and their sums', () => {
  const lines = summary('1', run('a', 2, [1, 3, 5, 7, 9, 11]), run('b', 1, [2, 4, 6, 8, 10, 12]))
  expect(lines.slice(1, -1).map((line) => parseInt(line))).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12])
  expect(lines.at(-1)).toBe('10 passed, 3 failed')
})

it('the gate repeats each failure before its last line', () => {
  const testResults = [{ name: 'a.test.ts', status: 'failed', message: 'Timeout', startTime: 0, endTime: 0 }]
  writeFileSync(join(folder, 'failed'), JSON.stringify({ numPassedTests: 0, numFailedTests: 1, numRuntimeErrorTestSuites: 0, testResults }))
  expect(summary('1', join(folder, 'failed')).slice(-3)).toEqual(['FAIL a.test.ts', 'Timeout', '0 passed, 1 failed'])
})

it('a step that fails, or a run that leaves no result, counts as one failure', () => {
  expect(summary('0', run('a', 0, [1])).at(-1)).toBe('5 passed, 0 failed')
  expect(summary('124', run('a', 0, [1]), join(folder, 'missing')).at(-1)).toBe('5 passed, 1 failed')
})

/** Runs a script with stand-ins that print their calls. Those that contain `failing` fail. */
const withStandIns =
  (script: string) =>
  (failing: string, ...phases: ReadonlyArray<string>) => {
    const bin = mkdtempSync(join(folder, 'bin-'))
    const standIn = `#!/bin/sh
      case "$1" in -p) echo 24; exit ;; tools/changed.js) echo "$2/a b.ts"; exit ;; tools/testSummary.js) exec "${process.execPath}" "$@" ;; esac
      echo "called $*"
      case "$*" in *"${failing}"*) exit 1 ;; esac`
    for (const name of [
      'node',
      'npm',
      'chromium',
      'chrt',
      'curl',
      'promtool',
      'rclone',
      'micromamba',
      'etcd',
      'etcdctl',
      'firefox-esr',
      'mmdebstrap',
      'bwrap',
    ])
      writeFileSync(join(bin, name), standIn, { mode: 0o755 })
    const env = { PATH: `${bin}:${process.env['PATH']}`, SINCE: 'abc' }
    const { status, stdout, stderr } = spawnSync('bash', [script, ...phases], { encoding: 'utf8', env })
    const results = [...stdout.matchAll(/^Phase (\w+) +(\w+) in +\d+ s$/gm)].map(([, phase, result]) => [phase!, result] as const)
    return { status, stdout, stderr, results: Object.fromEntries(results) }
  }

describe('.ci/run', () => {
  const gate = withStandIns('.ci/run')

  it('runs the same phases as the workflow, and the commands of the README', () => {
    const workflow = readFileSync('.github/workflows/gate.yml', 'utf8')
    const phases = [...workflow.matchAll(/(?:- |\.ci\/run )([a-z ]+)$/gm)].flatMap(([, names]) => names!.split(' '))
    const { status, stdout, results } = gate('nothing')
    expect(Object.keys(results).sort()).toEqual(phases.sort())
    expect(stdout).toMatch(/called ci\n.*called run test /s)
    expect(status).toBe(0)
  })

  it.each(['run lint', 'typecheck', 'Projects waiting', 'only declarations', '-- web'])('fails if `%s` does', (failing) => {
    expect(gate(failing)).toMatchObject({ status: 1, stdout: expect.stringMatching(/ 1 failed\n$/) })
  })

  it('runs the same phases on a system without an idle priority', () => {
    expect(gate('--idle')).toMatchObject({ status: 0, results: gate('nothing').results })
  })

  it('runs only the given phases', () => {
    const { status, results } = gate('--twice', 'simulation', 'types')
    expect([status, results]).toEqual([1, { simulation: 'FAILED', types: 'passed' }])
  })

  it('refuses a Node without Temporal before it does anything', () => {
    expect(gate('Temporal')).toMatchObject({ status: 2, results: {}, stderr: expect.stringContaining('need Node 26 with Temporal') })
  })

  it('checks a change by the types, its own files, the quick tests and its own tests', () => {
    const { status, stdout } = gate('nothing', 'changed')
    expect(stdout).toMatch(/run typecheck\n.*run lint -- files\/a b.ts\n.*run test .*--runTestsByPath tests\/a b.ts\n/s)
    expect(status).toBe(0)
  })

  it.each(['typecheck', 'run lint', 'run test', 'ByPath'])('fails a change if `%s` fails', (failing) => {
    expect(gate(failing, 'changed')).toMatchObject({ status: 1, results: { changed: 'FAILED' } })
  })

  it('names the phases after a typo', () => {
    expect(gate('nothing', 'lnit')).toMatchObject({ status: 2, stderr: expect.stringContaining('install lint types') })
  })
})

describe('.ci/release', () => {
  const release = withStandIns('.ci/release')

  it('runs each of its parts, and the manual names them all', () => {
    const parts = [...readFileSync('.ci/release', 'utf8').matchAll(/^phase_(\w+)\(\)/gm)].map(([, name]) => name!)
    const { status, results } = release('nothing')
    expect([status, Object.keys(results).sort()]).toEqual([0, parts.toSorted()])
    expect(parts.filter((part) => !readFileSync('docs/inside/release.md', 'utf8').includes(`| \`${part}\` |`))).toEqual([])
  })

  it('runs only the given parts, and fails one whose first step fails', () => {
    const { status, results, stdout } = release('--seeds 12', 'simulation', 'mistakes')
    expect([status, results]).toEqual([1, { simulation: 'FAILED', mistakes: 'passed' }])
    expect(stdout).toContain('--since abc')
  })
})

it('a file among the computing ones fails if it uses a socket or the real clock', () => {
  const bodies = {
    socket: "new Promise((done) => { const server = require('node:net').createServer().listen(0, '127.0.0.1', () => server.close(done)) })",
    clock: 'new Promise((done) => setTimeout(done, 5))',
    turn: 'new Promise((done) => setTimeout(done))',
  }
  for (const [name, body] of Object.entries(bodies)) writeFileSync(join(folder, `${name}.test.js`), `it('waits', () => ${body})`)
  const config = JSON.stringify({ rootDir: folder, transform: {}, testEnvironment: join(process.cwd(), 'tools/computingEnvironment.js') })
  const { stdout } = spawnSync(process.execPath, ['node_modules/jest/bin/jest.js', '--json', '-i', '--config', config], {
    encoding: 'utf8',
  })
  const { testResults } = JSON.parse(stdout) as { testResults: ReadonlyArray<{ name: string; status: string; message: string }> }
  const ends = testResults.map(({ name, status, message }) => [basename(name), status, /uses [\w ]+\. Give/.exec(message)?.[0]])
  expect(ends.sort()).toEqual([
    ['clock.test.js', 'failed', 'uses the real clock. Give'],
    ['socket.test.js', 'failed', 'uses a real socket. Give'],
    ['turn.test.js', 'passed', undefined],
  ])
}, 60_000)
