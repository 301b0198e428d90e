import { afterAll, expect, it } from '@jest/globals'
import { closeSync, cpSync, mkdtempSync, openSync, renameSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { defer, firstValueFrom, of, throwError } from 'rxjs'
import { scanMachine } from '../../streams/index.js'
import { openRaft } from '../../streams/node.js'
import { failWhenDeleted } from '../../streams/raft/storage/disk/deletion.js'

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

it('a change of the working directory is not taken for a deletion', async () => {
  const home = process.cwd()
  const file = { path: 'package.json', fd: openSync('package.json', 'r') }
  const pauses = [of(0), throwError(() => new Error('the first look has passed'))]
  const pause$ = defer(() => pauses.shift()!)
  const deleted$ = failWhenDeleted(() => [file], pause$)
  process.chdir(root)
  try {
    await expect(firstValueFrom(deleted$)).rejects.toThrow('the first look has passed')
  } finally {
    process.chdir(home)
    closeSync(file.fd)
  }
})
