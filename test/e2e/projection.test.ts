import { afterAll, expect, it } from '@jest/globals'
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { killAll, start } from './processes.js'

const data = mkdtempSync(join(tmpdir(), 'rxraft-projection-'))
// The bundle must be below node_modules' parent, to find its packages.
const built = mkdtempSync(resolve('dist-projection-'))

afterAll(async () => {
  await killAll()
  for (const folder of [data, built]) rmSync(folder, { recursive: true, force: true })
})

it('examples/projection keeps its table right through kills, restarts and snapshots', async () => {
  const program = join(built, 'main.mjs')
  const flags = [
    '--bundle',
    '--platform=node',
    '--format=esm',
    '--packages=external',
    '--external:rxraft',
    '--log-level=error',
    `--outfile=${program}`,
  ]
  execFileSync('node_modules/.bin/esbuild', ['examples/projection/main.ts', ...flags])
  const begin = (env: NodeJS.ProcessEnv) => start([], { cwd: data, program, env: { DATA: data, ...env } })
  const killAt = async (round: number, env = {}) => {
    const running = begin({ ROUNDS: '100000', ...env })
    await running.says(new RegExp(`^round ${round}$`))
    await running.kill('SIGKILL')
  }
  const finish = async () => (await begin({ ROUNDS: '1' }).exited).stdout

  await killAt(2)
  await killAt(14)
  expect(await finish()).toMatch(/has \d\d+ rows, and equals the state/)
  await killAt(25, { TABLE: join(data, 'other.sqlite') }) // Snapshots pass the position of the first table.
  expect(await finish()).toMatch(/has \d\d+ rows, and equals the state/)
}, 120_000)
