import { expect, it } from '@jest/globals'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { lastValueFrom } from 'rxjs'
import { diskStorage } from '../../../streams/storage/disk/diskStorage.js'
import type { FileSystem } from '../../../streams/storage/disk/fileSystem.js'
import { readIdentity } from '../../../streams/storage/disk/identity.js'
import { dataDirectory, done, edit, errorOf, hasty, incarnation, opened } from '../support.js'

const identity = { id: 'n1', clusterId: 'test', incarnation }
const files = ['identity.json', 'identity'] as const

/** Opens and closes the directory, and gives what was reported. */
const openedOnce = async (directory: string, fileSystem: FileSystem = hasty): Promise<ReadonlyArray<string>> => {
  const notices: string[] = []
  const { open } = await opened(diskStorage(directory, { fileSystem, notify: ({ message }) => notices.push(message) }))
  expect(open.identity).toEqual(identity)
  await done(open.close())
  return notices
}

it.each(files)('%s with any changed byte is written again at the next start, and that is told', async (name) => {
  const directory = await dataDirectory()
  const path = join(directory, name)
  const whole = readFileSync(path)
  const reported = new Set<string>()
  for (const at of whole.keys()) {
    edit(path, (bytes) => Buffer.from(bytes.map((byte, i) => (i === at ? byte ^ (1 << (at % 8)) : byte))))
    expect(await lastValueFrom(readIdentity(directory, hasty))).toEqual(identity)
    for (const notice of await openedOnce(directory)) reported.add(notice)
  }
  expect([...reported]).toEqual([expect.stringMatching(`^.*/${name} was damaged, .*nothing is lost`)])
  expect(await openedOnce(directory)).toEqual([])
})

it.each(files)('%s comes back if it is missing', async (name) => {
  const directory = await dataDirectory()
  const whole = readFileSync(join(directory, name))
  rmSync(join(directory, name))
  // A directory of an older version has no second copy, and that is no damage.
  expect(await openedOnce(directory)).toHaveLength(name === 'identity' ? 0 : 1)
  expect(readFileSync(join(directory, name)).equals(whole)).toBe(true)
})

it('a file that cannot be written again does not keep the server from starting', async () => {
  const directory = await dataDirectory()
  writeFileSync(join(directory, 'identity.json'), 'damaged')
  const full: FileSystem = {
    ...hasty,
    open: (path, flags, mode, reported) =>
      basename(path) === 'identity.json.new'
        ? setImmediate(reported, Object.assign(new Error('ENOSPC: as told'), { code: 'ENOSPC' }))
        : hasty.open(path, flags, mode, reported),
  }
  expect(await openedOnce(directory, full)).toEqual([expect.stringContaining('could not be written again')])
  expect(await openedOnce(directory)).toHaveLength(1)
})

it('if both are damaged, the server does not start', async () => {
  const directory = await dataDirectory()
  for (const name of files) writeFileSync(join(directory, name), 'damaged')
  expect(await errorOf(diskStorage(directory, { fileSystem: hasty }).open())).toMatchObject({ _tag: 'Corrupt' })
})
