import { expect, it } from '@jest/globals'
import { join } from 'node:path'
import { lastValueFrom } from 'rxjs'
import { logIndex } from '../../../src/raft/ids.js'
import { bootstrapWith } from '../../../streams/storage/disk/bootstrapWith.js'
import { bytesOf, configuration, hasty, incarnation, plain, snapshotBytes, temporaryDirectory, withDisk } from '../support.js'

it.each([0, 1, 3_000_000])('a new server begins with a snapshot of %d bytes, in term 1 and without a vote', async (size) => {
  const directory = join(temporaryDirectory(), 'n1')
  const index = logIndex(1_000_000_007)
  const data = snapshotBytes(1, size)
  const identity = { id: 'n1', clusterId: 'test', incarnation }
  expect(await lastValueFrom(bootstrapWith(directory, { ...identity, configuration, snapshot: { index, data } }, hasty))).toEqual(identity)
  await withDisk(directory, async (disk) => {
    expect(plain(disk.recovered)).toEqual({
      currentTerm: 1,
      votedFor: null,
      commitIndex: index,
      snapshot: { ref: 1, size },
      base: { index, term: 1, configuration },
      configuration,
      entries: [],
    })
    expect((await bytesOf(disk, 1, size)).equals(data)).toBe(true)
  })
})
