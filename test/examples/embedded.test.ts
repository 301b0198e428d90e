import { afterAll, expect, it, jest } from '@jest/globals'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePortBase } from '../e2e/processes.js'

const folder = mkdtempSync(join(tmpdir(), 'rxraft-embedded-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

it('examples/embedded.ts runs: three servers with disks and TCP remember their state', async () => {
  const log = jest.spyOn(console, 'log').mockImplementation(() => undefined)
  process.env['PORT'] = String((await freePortBase()) + 1)
  process.env['DATA'] = join(folder, 'data')
  for (let run = 0; run < 2; run++) {
    jest.resetModules()
    await import('../../examples/embedded.js')
  }
  expect(log.mock.calls).toEqual([['visits: 1'], ['visits: 2']])
  log.mockRestore()
})
