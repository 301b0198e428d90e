import { describe, expect, it } from '@jest/globals'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { lastValueFrom } from 'rxjs'
import { diskStorage } from '../../../streams/storage/disk/diskStorage.js'
import { recordHeaderBytes } from '../../../streams/storage/disk/record.js'
import { repairIdentity } from '../../../streams/storage/disk/repairIdentity.js'
import {
  command,
  dataDirectory,
  edit,
  errorOf,
  found,
  hardState,
  hasty,
  incarnation,
  persist,
  plain,
  segmentOne,
  temporaryDirectory,
  withDisk,
} from '../support.js'

const identity = { id: 'n1', clusterId: 'test', incarnation }
const fileIn = (directory: string): string => join(directory, 'identity.json')
const copyIn = (directory: string): string => join(directory, 'identity')

const flipped = (bytes: Buffer, at: number, bit: number): Buffer =>
  Buffer.from(bytes.map((byte, i) => (i === at ? byte ^ (1 << bit) : byte)))

/** A directory with a vote and two entries. */
const voted = async (): Promise<string> => {
  const directory = await dataDirectory()
  await withDisk(directory, async (disk) => {
    const batch = [persist({ hardState: hardState(2, 'n3'), entries: [command(1, 'a'), command(2, 'b')] })]
    await lastValueFrom(disk.write(batch), { defaultValue: null })
  })
  return directory
}

describe('an identity of which both files are damaged', () => {
  it('comes back from the log, whichever byte has changed; no entry and no vote is lost', async () => {
    const directory = await voted()
    const [whole, before] = [readFileSync(fileIn(directory)), plain(await found(directory))]
    for (const at of whole.keys()) {
      edit(fileIn(directory), (bytes) => flipped(bytes, at, at % 8))
      edit(copyIn(directory), (bytes) => flipped(bytes, at, at % 8))
      await errorOf(diskStorage(directory, { fileSystem: hasty }).open())
      expect(await lastValueFrom(repairIdentity(directory, hasty))).toEqual(identity)
      expect(readFileSync(fileIn(directory)).equals(whole)).toBe(true)
    }
    expect(plain(await found(directory))).toEqual(before)
  }, 60_000)

  it('is written again after a crash in a former attempt', async () => {
    const directory = await voted()
    writeFileSync(fileIn(directory), '')
    writeFileSync(copyIn(directory), '')
    writeFileSync(`${fileIn(directory)}.new`, 'half')
    expect(await lastValueFrom(repairIdentity(directory, hasty))).toEqual(identity)
    await found(directory)
  })
})

describe('nothing is written', () => {
  it('without an identity file: the directory may be unfinished', async () => {
    const directory = await voted()
    rmSync(fileIn(directory))
    rmSync(copyIn(directory))
    for (const place of [directory, temporaryDirectory()])
      expect(await errorOf(repairIdentity(place, hasty))).toMatchObject({ _tag: 'NotBootstrapped' })
  })

  it.each([
    ['the log', (header: number) => header + 20],
    ['the header of the log', () => 30],
  ])('if %s is damaged too', async (_, place) => {
    const directory = await voted()
    writeFileSync(fileIn(directory), 'damaged')
    writeFileSync(copyIn(directory), 'damaged')
    edit(segmentOne(directory), (bytes) => flipped(bytes, place(recordHeaderBytes + bytes.readUInt32LE(4)), 0))
    expect(await errorOf(repairIdentity(directory, hasty))).toMatchObject({
      _tag: 'Corrupt',
      message: expect.stringContaining('0000000001.log'),
    })
    expect(readFileSync(fileIn(directory), 'utf8')).toBe('damaged')
  })

  it('while a server has the directory open', async () => {
    const directory = await voted()
    await withDisk(directory, async () => {
      expect(await errorOf(repairIdentity(directory, hasty))).toMatchObject({ _tag: 'Locked' })
    })
  })
})
