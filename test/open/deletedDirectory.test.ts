import { afterAll, expect, it } from '@jest/globals'
import { cpSync, mkdtempSync, renameSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { firstValueFrom } from 'rxjs'
import { scanMachine } from '../../streams/index.js'
import { openRaft } from '../../streams/node.js'

const root = mkdtempSync(join(tmpdir(), 'rxraft-deleted-'))
afterAll(() => rmSync(root, { recursive: true }))

const remove = (data: string) => rmSync(data, { recursive: true, maxRetries: 5 })
const replaceByCopy = (data: string) => {
  cpSync(data, `${data}-copy`, { recursive: true })
  remove(data)
  renameSync(`${data}-copy`, data)
}

it.each([
  ['deleted', remove],
  ['moved', (data: string) => renameSync(data, `${data}-aside`)],
  ['replaced', replaceByCopy],
])('a server stops when its data directory is %s', async (name, act) => {
  const data = join(root, name)
  const stateMachine = scanMachine((sum: number, n: number) => sum + n, 0)
  const server = await openRaft({ id: 'n1', peers: 'local', data, stateMachine, log: null, recorderBytes: 0 })
  expect(await Promise.all([server.readValue().result(), server.propose(0).result()])).toEqual([0, 0])
  act(data)
  expect(await firstValueFrom(server.stopped$)).toMatchObject({
    _tag: 'StorageFailed',
    message: expect.stringContaining('deleted or moved'),
  })
  expect(server.health().isReady).toBe(false)
})
