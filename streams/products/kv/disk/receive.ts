import { type FileHandle, open, rm } from 'node:fs/promises'
import { crc32 } from 'node:zlib'
import { either } from 'fp-ts'
import { defer, firstValueFrom, lastValueFrom, merge, type Observable } from 'rxjs'
import type { KvLimits } from '../../../../src/products/kv/limits.js'
import { snapshotPieces } from '../../../../src/products/kv/snapshot.js'
import { inFile } from '../../../storage/disk/largeBytes.js'
import type { KvStateOptions } from '../server/state.js'
import { storeOf, unfit } from '../server/storeSnapshots.js'
import { filterFor } from './bloomFilter.js'
import { Damage } from './damage.js'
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

/** Keeps the snapshot in these pieces as a file. */
export const receive = async (pieces: AsyncIterable<Uint8Array>, path: string, untilSpace: UntilSpace): Promise<void> => {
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

/**
 * The same pieces, until `closed$` fails. A storage that was closed may never give its next piece, and its reader would
 * keep a file open. Node ends the process when it collects such a `FileHandle`.
 */
export async function* untilClosed(all: AsyncIterable<Uint8Array>, closed$: Observable<never>): AsyncGenerator<Uint8Array, void> {
  const rest = all[Symbol.asyncIterator]()
  const next$ = merge(
    closed$,
    defer(() => rest.next()),
  )
  for (let next = await firstValueFrom(next$); next.done !== true; next = await firstValueFrom(next$)) yield next.value
}

/** The first of some pieces, and all of them. */
export const withBeginning = async (
  all: AsyncIterable<Uint8Array>,
): Promise<{ beginning: Uint8Array; pieces: AsyncIterable<Uint8Array> }> => {
  const rest = all[Symbol.asyncIterator]()
  const first = await rest.next()
  async function* pieces(): AsyncGenerator<Uint8Array, void> {
    for (let next = first; next.done !== true; next = await rest.next()) yield next.value
  }
  return { beginning: first.done === true ? new Uint8Array(0) : first.value, pieces: pieces() }
}

/** The CRC-32 of any bytes that end with their own. */
const residue = 0x2144df1c

/** Throws `Damage` unless a portable snapshot is as it was written. */
export const checkPortable = async (pieces: AsyncIterable<Uint8Array>): Promise<void> => {
  let sum = 0
  for await (const piece of pieces) sum = crc32(piece, sum)
  if (sum !== residue) throw new Damage('its checksum does not match')
}

/** The portable form of the image with which a server comes from the memory to the disk. That store fits into it. */
export async function* portableOf(
  image: AsyncIterable<Uint8Array>,
  { limits, scheduler }: KvStateOptions,
): AsyncGenerator<Uint8Array, void> {
  const pieces: Uint8Array[] = []
  for await (const piece of image) pieces.push(piece)
  yield* snapshotPieces(await lastValueFrom(storeOf({ data: Buffer.concat(pieces.splice(0)) }, limits, scheduler)))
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

export const writeAll = async (handle: FileHandle, bytes: Uint8Array, position: number): Promise<void> => {
  for (let at = 0; at < bytes.length;) at += (await handle.write(bytes, at, bytes.length - at, position + at)).bytesWritten
}
