import { afterAll, expect, it } from '@jest/globals'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { killAll, start } from './processes.js'

const data = mkdtempSync(join(tmpdir(), 'rxraft-projection-'))

afterAll(async () => {
  await killAll()
  rmSync(data, { recursive: true, force: true })
})

it('examples/projection keeps its table right through kills, restarts and snapshots', async () => {
  const program = resolve('examples/projection/main.ts')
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
