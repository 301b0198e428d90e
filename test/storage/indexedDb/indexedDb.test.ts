import 'fake-indexeddb/auto'
import { describe, expect, it } from '@jest/globals'
import { indexedDbStorage } from '../../../streams/storage/indexedDb/indexedDbStorage.js'
import { entryKey, pieceKey } from '../../../streams/storage/records/records.js'
import type { StorageError } from '../../../streams/storage/storage.js'
import { opened, perform } from '../../../streams/testing/conformance/use.js'
import { storageConformance } from '../../../streams/testing/conformance/storageConformance.js'
import { database, edit, inIndexedDb, makeAs } from '../../harnesses/package/indexedDb.js'
import { command, persist, pointer } from '../values.js'
import { lockAsBrowsersDo } from '../../base/browser/locks.js'

const cluster = ['n1', 'n2', 'n3']
const locks = lockAsBrowsersDo()

describe('indexedDbStorage', () => {
  storageConformance(it, inIndexedDb(cluster))
})

const errorOf = (name: string): Promise<StorageError | null> =>
  opened(indexedDbStorage(name, cluster)).then(
    ({ abandon }) => {
      abandon()
      return null
    },
    (error: unknown) => error as StorageError,
  )

/** A database with the snapshot 1 of entry 2, in two pieces, and the entries 3 to 5. */
const written = async (): Promise<string> => {
  const name = database()
  const { open, abandon } = await opened(indexedDbStorage(name, cluster))
  await perform(open, [persist({ entries: ['a', 'b', 'c', 'd'].map((text) => command(1, text)) })])
  await perform(open, [persist({ snapshot: pointer(1, 150, 2), firstIndex: 5, entries: [command(1, 'e')] })])
  abandon()
  return name
}

describe('a database', () => {
  const flipped = (record: Uint8Array) => record.map((byte, i) => (i === record.length - 1 ? byte ^ 1 : byte))

  it.each<readonly [string, string, (record: Uint8Array) => Uint8Array | undefined]>([
    ['its state', 'state', flipped],
    ['its state', 'state', (record) => record.subarray(0, 11)],
    ['its state', 'state', () => undefined],
    ['entry 4', entryKey(4), flipped],
    ['entry 4', entryKey(4), () => undefined],
    ['entry 5, which is missing', entryKey(5), () => undefined],
    ['snapshot 1 at byte 0', pieceKey(1, 0), flipped],
    ['snapshot 1 at byte 107', pieceKey(1, 107), flipped],
    ['snapshot 1 at byte 107', pieceKey(1, 107), () => undefined],
  ])('is refused if it is damaged: %s', async (what, place, change) => {
    const name = await written()
    expect(await errorOf(name)).toBeNull()
    await edit(name, place, change)
    expect(await errorOf(name)).toMatchObject({ _tag: 'Corrupt', message: expect.stringContaining(`: ${what}. Nothing was changed.`) })
  })

  it('of a later version is left as it is', async () => {
    const name = database()
    await makeAs(name, 2)
    expect(await errorOf(name)).toMatchObject({ _tag: 'Unsupported' })
  })

  it('is open in one tab at a time', async () => {
    const name = database()
    const release = locks.take(`rxraft ${name}`)
    expect(await errorOf(name)).toMatchObject({ _tag: 'Locked' })
    release()
    expect(await errorOf(name)).toBeNull()
  })
})
