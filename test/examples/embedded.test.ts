import { afterAll, expect, it, jest } from '@jest/globals'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePortBase } from '../e2e/processes.js'

const read = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8')
const folder = mkdtempSync(join(tmpdir(), 'rxraft-embedded-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

it('the page on the parts shows examples/embedded.ts', () => {
  expect(read('docs/streams.md')).toContain(`\`\`\`ts\n${read('examples/embedded.ts')}\`\`\``)
})

it('and it runs: three servers with disks and TCP remember their state', async () => {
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
