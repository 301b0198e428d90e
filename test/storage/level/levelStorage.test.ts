import { describe, expect, it } from '@jest/globals'
import { ClassicLevel } from 'classic-level'
import { readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { term } from '../../../src/raft/ids.js'
import { isCopy } from '../../../src/raft/state/runs.js'
import { levelStorage } from '../../../streams/storage/level/levelStorage.js'
import { putJson } from '../../../streams/storage/records/record.js'
import { configuration, done, edit, errorOf, opened, persist, temporaryDirectory } from '../support.js'

/** Writes three terms, and reports the run. */
const lived = async (directory: string) => {
  const { open } = await opened(levelStorage(directory, configuration))
  for (const currentTerm of [1, 2, 3]) await done(open.write([persist({ hardState: { currentTerm: term(currentTerm), votedFor: null } })]))
  await done(open.close())
  return open.run!()
}

const errorIn = (directory: string) => errorOf(levelStorage(directory, configuration).open())

describe('levelStorage', () => {
  it('a damaged end of LevelDB’s log makes it a copy of itself, which the other servers do not hear', async () => {
    const directory = temporaryDirectory()
    const last = await lived(directory)
    const log = readdirSync(directory).find((name) => name.endsWith('.log'))!
    edit(join(directory, log), (bytes) => {
      bytes[bytes.length - 1]! ^= 1
      return bytes
    })
    const { open, abandon } = await opened(levelStorage(directory, configuration))
    expect(open.recovered.currentTerm).toBe(2)
    expect(isCopy(open.run!(), last)).toBe(true)
    abandon()
  })

  it('a whole one does not', async () => {
    const directory = temporaryDirectory()
    const last = await lived(directory)
    const { open, abandon } = await opened(levelStorage(directory, configuration))
    expect(open.recovered.currentTerm).toBe(3)
    expect(isCopy(open.run!(), last)).toBe(false)
    abandon()
  })

  it('a database of a later version is `Unsupported`', async () => {
    const directory = temporaryDirectory()
    const database = new ClassicLevel<string, Uint8Array>(directory, { valueEncoding: 'view' })
    const change = putJson('state', 1, { format: 2 })
    if (change._tag === 'Put') await database.put(change.key, change.record)
    await database.close()
    expect(await errorIn(directory)).toMatchObject({ _tag: 'Unsupported', message: expect.stringContaining(directory) })
  })

  it('a file in place of the directory is `Unreadable`', async () => {
    const file = join(temporaryDirectory(), 'n1')
    writeFileSync(file, '')
    expect(await errorIn(file)).toMatchObject({ _tag: 'Unreadable', message: expect.stringContaining('Check that it is a directory') })
  })

  it('what LevelDB finds damaged is `Corrupt`', async () => {
    const directory = temporaryDirectory()
    await lived(directory)
    writeFileSync(join(directory, 'CURRENT'), 'cut off')
    expect((await errorIn(directory))._tag).toBe('Corrupt')
  })

  it('names that are not texts are refused', () => {
    expect(() => levelStorage('', configuration)).toThrow('directory: must be a path that is not empty')
  })
})
