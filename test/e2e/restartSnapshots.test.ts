import { afterAll, expect, it } from '@jest/globals'
import { spawnSync } from 'node:child_process'
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const data = mkdtempSync(join(tmpdir(), 'rxraft-restart-'))
afterAll(() => rmSync(data, { recursive: true, force: true }))

const run = (lastCall: number) =>
  spawnSync(process.execPath, ['test/products/store/restart/killedReplica.mjs', data, String(lastCall)], {
    encoding: 'utf8',
    timeout: 60_000,
  })

it('a process that is killed after any call on its restart snapshot keeps each acknowledged row', () => {
  const runs = [run(Infinity)]
  do runs.push(run(runs.length))
  while (runs.at(-1)!.signal === 'SIGKILL')
  const sizes = runs.flatMap(({ stdout }) => (stdout === '' ? [] : Number(stdout)))
  expect(runs.at(-1)!.status).toBe(0)
  expect(runs.length).toBeGreaterThan(10)
  expect(sizes).toEqual(sizes.map((_, at) => at + 1))
  expect(runs.map(({ stderr }) => stderr).join()).not.toContain('cannot')
  expect(readdirSync(data).filter((name) => name.startsWith('restart'))).toEqual(['restart.snapshot'])
}, 240_000)
