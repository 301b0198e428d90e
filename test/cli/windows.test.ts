import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it, jest } from '@jest/globals'
import { PassThrough } from 'node:stream'
import { defer, lastValueFrom, NEVER, of, throwError } from 'rxjs'
import { program } from '../../cli/client/program.js'
import { syncDirectory } from '../../streams/storage/disk/sync.js'
import { keysOf } from '../../cli/view/keys.js'
import { VirtualScheduler } from '../../streams/base/time/heapScheduler.js'
import { takeLock } from '../../streams/storage/disk/lock.js'
import { retryWhileHeld } from '../../streams/storage/disk/rename.js'

/* The branches for Windows, on this system. They show which calls are made, and not what Windows does with them. */

const { platform } = process
let directory: string
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'rxraft-windows-'))
  Object.defineProperty(process, 'platform', { value: 'win32' })
})
afterEach(() => {
  Object.defineProperty(process, 'platform', { value: platform })
  rmSync(directory, { recursive: true })
})

it('no directory is opened for a sync', async () => {
  await expect(syncDirectory(join(directory, 'missing'))).resolves.toBeUndefined()
})

it('the command of a lock is ended by taskkill, with what it has started', async () => {
  writeFileSync(join(directory, 'taskkill'), `#!/bin/sh\necho "$@" > "${directory}/called"\nkill -9 "$2"\n`, { mode: 0o700 })
  const options = { env: { PATH: directory }, json: false, inTerminal: false, signal$: of('SIGTERM' as const) }
  expect(await lastValueFrom(program([process.execPath, '-e', 'setInterval(() => 0, 1000)'], options))).toBe(137)
  expect(readFileSync(join(directory, 'called'), 'utf8')).toMatch(/^\/pid \d+ \/t \/f$/m)
})

it('a .cmd is started by the command interpreter, with quoted arguments', async () => {
  const comspec = join(directory, 'cmd')
  writeFileSync(comspec, `#!/bin/sh\necho "$@" > "${directory}/called"\n`, { mode: 0o700 })
  const script = join(directory, 'backup.cmd')
  writeFileSync(script, '')
  const env = jest.replaceProperty(process, 'env', { comspec })
  jest.resetModules() // cross-spawn reads the platform when it is loaded.
  const onWindows = await import('../../cli/client/program.js')
  const ended$ = onWindows.program([script, 'a&b'], { env: {}, json: false, inTerminal: false, signal$: NEVER })
  await lastValueFrom(ended$).finally(() => env.restore())
  expect(readFileSync(join(directory, 'called'), 'utf8')).toBe(`/d /q /e:on /v:off /s /c ""${script}" "a&b""\n`)
})

it('Ctrl-Z does nothing', () => {
  const stdin = Object.assign(new PassThrough(), { setRawMode: () => undefined, unref: () => undefined })
  const leave = (): never => {
    throw new Error('The process is about to be stopped.')
  }
  const reading = keysOf(stdin as never, leave).subscribe()
  expect(() => stdin.emit('data', Buffer.from('\u001a'))).not.toThrow()
  reading.unsubscribe()
})

it.each([
  ['EPERM', 300, 'renamed at 300'],
  ['EBUSY', 60_000, 'failed at 5000'],
  ['ENOENT', 300, 'failed at 0'],
])('a rename that gets %s for %d ms has %s', (code, forMs, end) => {
  const scheduler = new VirtualScheduler()
  const ends: string[] = []
  const note = (what: string) => (): number => ends.push(`${what} at ${scheduler.now()}`)
  defer(() => (scheduler.now() < forMs ? throwError(() => Object.assign(new Error(code), { code })) : of(null)))
    .pipe(retryWhileHeld(scheduler))
    .subscribe({ next: note('renamed'), error: note('failed') })
  scheduler.runUntil(60_000)
  expect(ends).toEqual([end])
})

it('a lock that names only a process id says how to remove it', async () => {
  const lock = join(directory, 'lock')
  mkdirSync(lock)
  writeFileSync(join(lock, 'holder'), JSON.stringify({ pid: process.pid, startedAt: null, boot: null, token: '0'.repeat(16) }))
  expect(await takeLock(lock)).toMatchObject({ left: { message: expect.stringContaining(`delete ${lock}.`) } })
})
