import { spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import { afterAll, afterEach, expect, it } from '@jest/globals'
import { openRaft, openStore } from '../../streams/node.js'
import { requireNode26 } from '../../streams/replica/nodeVersion.js'

const refusal = 'rxraft needs Node 26 or later, and this is Node 24.1.0: install a newer Node.'

const { versions } = process
const pretend = (others: object) => Object.defineProperty(process, 'versions', { value: { ...versions, ...others } })
afterEach(() => void pretend({}))

const folder = mkdtempSync(join(tmpdir(), 'rxraft-node-'))
afterAll(() => rmSync(folder, { recursive: true }))
const options = { id: 'n1', peers: 'local', data: join(folder, 'data') }

it.each([
  ['openRaft', () => openRaft(options)],
  ['openStore', () => openStore({ ...options, slices: {} })],
])('%s refuses an older Node before it touches the disk', async (_, open) => {
  pretend({ node: '24.1.0' })
  await expect(open()).rejects.toThrow(refusal)
  expect(existsSync(options.data)).toBe(false)
})

it.each([{ node: '100.0.0' }, { node: '24.2.0', deno: '2.8.0' }, { node: '24.3.0', bun: '1.3.11' }])('%j is accepted', (given) => {
  pretend(given)
  expect(requireNode26).not.toThrow()
})

it('the command refuses an older Node with the same sentence, and nothing else', () => {
  const older = "data:text/javascript,Object.defineProperty(process.versions, 'node', { value: '24.1.0' })"
  const ended = spawnSync(process.execPath, ['--import', older, 'bin/rxraft.js', '--help'], { encoding: 'utf8' })
  expect(ended).toMatchObject({ status: 1, stdout: '', stderr: `${refusal}\n` })
})
