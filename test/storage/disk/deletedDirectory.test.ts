import { afterAll, expect, it } from '@jest/globals'
import { closeSync, cpSync, mkdtempSync, openSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { firstValueFrom } from 'rxjs'
import { scanMachine } from '../../../streams/index.js'
import { openRaft } from '../../../streams/node.js'
import { failIfDeleted } from '../../../streams/storage/disk/deletion.js'

const root = mkdtempSync(join(tmpdir(), 'rxraft-deleted-'))
afterAll(() => rmSync(root, { recursive: true }))

const remove = (data: string) => rmSync(data, { recursive: true, maxRetries: 5 })
const replaceByCopy = (data: string) => {
  cpSync(data, `${data}-copy`, { recursive: true, filter: (path) => !path.endsWith('.sock') })
  remove(data)
  renameSync(`${data}-copy`, data)
}

const served = async (data: string) => {
  const stateMachine = scanMachine((sum: number, n: number) => sum + n, 0)
  const server = await openRaft({ id: 'n1', peers: 'local', data, stateMachine, log: null, recorderBytes: 0 })
  expect(await Promise.all([server.readValue().result(), server.propose(0).result()])).toEqual([0, 0])
  return server
}

it.each([
  ['deleted', remove],
  ['moved', (data: string) => renameSync(data, `${data}-aside`)],
  ['replaced', replaceByCopy],
])('a server stops when its data directory is %s', async (name, act) => {
  const data = join(root, name)
  const server = await served(data)
  act(data)
  expect(await firstValueFrom(server.stopped$)).toMatchObject({
    _tag: 'StorageFailed',
    message: expect.stringContaining('deleted or moved'),
  })
  expect(server.health().isReady).toBe(false)
})

const socketsIn = (data: string) => readdirSync(data).filter((name) => name.endsWith('.sock'))
const lostLock = { _tag: 'StorageFailed', message: expect.stringContaining('deleted or taken over while the server ran') }

it.each([
  ['lock', (data: string) => remove(join(data, 'lock'))],
  ['socket', (data: string) => remove(join(data, socketsIn(data)[0]!))],
])('a server stops when its %s is deleted', async (name, act) => {
  const server = await served(join(root, name))
  act(join(root, name))
  expect(await firstValueFrom(server.stopped$)).toMatchObject(lostLock)
})

it('a server stops when another machine takes its lock, and leaves that lock alone', async () => {
  const data = join(root, 'taken')
  const server = await served(data)
  const successor = JSON.stringify({ pid: 1, startedAt: '1', boot: 'another', token: 'f'.repeat(16) })
  writeFileSync(join(data, 'lock/holder'), successor)
  expect(await firstValueFrom(server.stopped$)).toMatchObject(lostLock)
  while (socketsIn(data).length > 0) await new Promise(setImmediate)
  expect(readFileSync(join(data, 'lock/holder'), 'utf8')).toBe(successor)
})

it('a change of the working directory is not taken for a deletion', async () => {
  const home = process.cwd()
  const file = { path: 'package.json', fd: openSync('package.json', 'r') }
  const look$ = failIfDeleted(() => [file])
  process.chdir(root)
  try {
    expect(await firstValueFrom(look$, { defaultValue: 'passed' })).toBe('passed')
  } finally {
    process.chdir(home)
    closeSync(file.fd)
  }
})
