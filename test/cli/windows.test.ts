import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { lastValueFrom, of } from 'rxjs'
import { program } from '../../cli/client/program.js'
import { syncDirectory } from '../../streams/raft/storage/disk/sync.js'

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
