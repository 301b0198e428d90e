import { type FileHandle, open, rm } from 'node:fs/promises'
import { either } from 'fp-ts'
import type { KvLimits } from '../../../src/kv/limits.js'
import { inFile } from '../../raft/storage/disk/largeBytes.js'
import { unfit } from '../server/storeSnapshots.js'
import { filterFor } from './bloomFilter.js'
import { fill } from './fill.js'
import type { UntilSpace } from './fullDisk.js'
import type { Readers } from './readers.js'
import { SnapshotFile } from './snapshotFile.js'
import { buildState, receivedFile } from './stateFiles.js'
import { type Opened, WrittenStore } from './writtenStore.js'

export interface Building {
  readonly directory: string
  /** The number of the new database. */
  readonly number: number
  readonly readers: Readers
  readonly limits: Partial<KvLimits>
  readonly untilSpace: UntilSpace
  /** Hears how much of the snapshot is in the database, from 0 to 1. What it throws ends the work. */
  readonly onProgress: (part: number) => void
}

/** Keeps the snapshot in these pieces as a file, for `build`. */
export const receive = async (pieces: AsyncIterable<Uint8Array>, directory: string, untilSpace: UntilSpace): Promise<void> => {
  const path = receivedFile(directory)
  const handle = await untilSpace(() => open(path, 'w', 0o600))
  try {
    let end = 0
    for await (const piece of pieces) {
      const from = end
      await untilSpace(() => writeAll(handle, piece, from))
      end += piece.length
    }
  } finally {
    await handle.close()
  }
}

/** Makes a database of the snapshot that was received. It counts when all of it is on the disk, and was checked. */
export const build = async ({ directory, number, readers, limits, untilSpace, onProgress }: Building): Promise<Opened> => {
  const path = receivedFile(directory)
  const handle = await open(path)
  try {
    const file = await buildState(directory, number, untilSpace, async (database) => {
      const bytes = inFile(handle.fd)
      const store = await fill(
        WrittenStore.begin({ number, database }, readers, filterFor(bytes.size)),
        new SnapshotFile(bytes),
        limits,
        onProgress,
      )
      if (either.isLeft(store)) throw unfit(store.left)
    })
    return await WrittenStore.open(file, readers, limits)
  } finally {
    await handle.close()
    await rm(path, { force: true })
  }
}

const writeAll = async (handle: FileHandle, bytes: Uint8Array, position: number): Promise<void> => {
  for (let at = 0; at < bytes.length;) at += (await handle.write(bytes, at, bytes.length - at, position + at)).bytesWritten
}
