import { constants } from 'node:fs'
import { access, type FileHandle, mkdtemp, open, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { either } from 'fp-ts'
import { decodeSnapshot, type SnapshotError } from '../../src/products/kv/snapshot.js'
import type { KvStore } from '../../src/products/kv/store.js'
import { openDatabase } from '../../streams/products/kv/disk/database.js'
import { fill } from '../../streams/products/kv/disk/fill.js'
import { Readers } from '../../streams/products/kv/disk/readers.js'
import { SnapshotFile, SnapshotOutline } from '../../streams/products/kv/disk/snapshotFile.js'
import { WrittenStore } from '../../streams/products/kv/disk/writtenStore.js'
import { inFile, inMemory, type LargeBytes } from '../../streams/storage/disk/largeBytes.js'
import type { Io } from '../io.js'
import { size } from '../view/format.js'
import { longWork } from './progress.js'
import { filterFor } from '../../streams/products/kv/disk/bloomFilter.js'

/** The most bytes of backups that are read into memory. As a store they take several times as much. */
const memoryBytes = 32 << 20

/** Runs `use` with scratch space in `folder`, and frees it afterwards. */
export const withScratch = async <A>(io: Pick<Io, 'stderr'>, use: (scratch: Scratch) => Promise<A>, folder = tmpdir()): Promise<A> => {
  const isWritable = await access(folder, constants.W_OK).then(
    () => true,
    () => false,
  )
  const scratch = new Scratch(io, folder, isWritable ? memoryBytes : Infinity)
  return use(scratch).finally(() => scratch.close())
}

/** Scratch space for backups and their stores: the memory for the first `maxBytes`, and files for the rest. */
export class Scratch {
  /** Begins long work, whose progress goes to stderr. */
  readonly progress = (work: string): ReturnType<typeof longWork> => longWork(this.io, work)
  private readonly cleanups: (() => Promise<void>)[] = []
  private decodedBytes = 0

  constructor(
    private readonly io: Pick<Io, 'stderr'>,
    readonly folder: string,
    private readonly maxBytes: number,
  ) {}

  /** The bytes of a file or a pipe. */
  async open(path: string): Promise<LargeBytes> {
    const handle = await open(path)
    this.cleanups.push(() => handle.close())
    return (await handle.stat()).isFile() ? inFile(handle.fd) : this.keep(handle.createReadStream({ autoClose: false }), `Reading ${path}`)
  }

  /** Buffers bytes that can be read only once. */
  async keep(pieces: Iterable<Uint8Array> | AsyncIterable<Uint8Array>, work: string): Promise<LargeBytes> {
    const report = this.progress(work)
    const waiting: Uint8Array[] = []
    let file: FileHandle | undefined
    let length = 0
    for await (const piece of pieces) {
      waiting.push(piece)
      report(size((length += piece.length)))
      if (length <= this.maxBytes) continue
      file ??= await this.temporary((path) => open(path, 'w+', 0o600))
      await file.writeFile(Buffer.concat(waiting.splice(0)))
    }
    return file === undefined ? inMemory(Buffer.concat(waiting)) : inFile(file.fd)
  }

  /** The store in a snapshot. For an `outline`, its values may be left out. */
  async storeIn(snapshot: LargeBytes, needed: Needed): Promise<either.Either<SnapshotError, KvStore>> {
    if (this.decodedBytes + snapshot.size <= this.maxBytes) {
      this.decodedBytes += snapshot.size
      return decodeSnapshot(snapshot.read(0, snapshot.size))
    }
    const database = await this.temporary((path) => openDatabase(path, (work) => work(), { noSync: true }))
    const written = WrittenStore.begin(
      { number: 0, database },
      new Readers(
        () => 0,
        () => undefined,
      ),
      filterFor(snapshot.size),
    )
    const report = this.progress('Checking the backup')
    const reader = needed === 'outline' ? new SnapshotOutline(snapshot) : new SnapshotFile(snapshot)
    return fill(written, reader, {}, (part) => report(`${Math.floor(part * 100)} %`))
  }

  async close(): Promise<void> {
    for (const cleanup of this.cleanups.reverse()) await cleanup()
  }

  /** The file loses its name at once, where the system allows that. So a killed command leaves nothing behind. */
  private async temporary<A extends { close(): Promise<void> }>(make: (path: string) => Promise<A>): Promise<A> {
    const directory = await mkdtemp(join(this.folder, 'rxraft-'))
    const remove = (): Promise<void> => rm(directory, { recursive: true, force: true }).catch(() => undefined)
    this.cleanups.push(remove)
    const made = await make(join(directory, 'scratch'))
    this.cleanups.push(() => made.close())
    await remove()
    return made
  }
}

export type Needed = 'outline' | 'values'
