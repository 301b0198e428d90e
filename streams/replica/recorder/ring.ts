import { createWriteStream, mkdirSync, readdirSync, readFileSync, statSync, unlink, type WriteStream } from 'node:fs'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'

/*
 * Files in a directory, `1.steps` and so on, of which the oldest go. A file is a row of blocks:
 *
 *   length u32 | checksum u32 | payload
 *
 * A process that was killed leaves a torn block at the end, and a reader ends there. Nothing is synced: after a power
 * loss the end may be missing.
 */

export const blockHeaderBytes = 8

const fileName = /^(\d+)\.steps$/

/** A file of a ring. */
export interface RingFile {
  readonly number: number
  readonly path: string
  readonly bytes: number
  /** When it was written to for the last time, by the wall clock. */
  readonly changedMs: number
}

/** The files of a ring, in the order in which they were begun. */
export const filesIn = (directory: string): ReadonlyArray<RingFile> =>
  readdirSync(directory)
    .flatMap((name) => {
      const number = Number(fileName.exec(name)?.[1] ?? Number.NaN)
      const path = join(directory, name)
      const found = Number.isNaN(number) ? null : unlessGone(() => statSync(path))
      return found === null ? [] : [{ number, path, bytes: found.size, changedMs: found.mtimeMs }]
    })
    .sort((a, b) => a.number - b.number)

/** The contents of a ring, file by file. */
export function* contentsOf(directory: string): Generator<Buffer> {
  for (const { path } of filesIn(directory)) {
    const file = unlessGone(() => readFileSync(path))
    if (file !== null) yield file
  }
}

/** A server that runs may remove a file at any time. */
const unlessGone = <A>(read: () => A): A | null => {
  try {
    return read()
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null
    throw error
  }
}

export interface RingOptions {
  readonly directory: string
  readonly maxBytes: number
  /** The most that waits for the disk. */
  readonly maxWaitingBytes: number
}

/** The number of files for a single server. Several have smaller ones. */
const files = 8

/** Files of several writers, which share the disk budget. */
export class Ring {
  /** The files that have ended, in that order. Null until the directory was read. */
  private ended: ReadonlyArray<Pick<RingFile, 'path' | 'bytes'>> | null = null
  private readonly open = new Set<OpenFile>()
  private last = 0

  constructor(private readonly options: RingOptions) {}

  /**
   * Begins a file with a block. The files that ended first go, to free space for it. `onBroken` is called if a write
   * fails, or the disk is too slow: the file ends there. Throws if the directory cannot be used, or has too little
   * space.
   */
  begin(first: Buffer, onBroken: (why: string) => void): OpenFile {
    const { directory, maxBytes, maxWaitingBytes } = this.options
    this.ended ??= this.found()
    const most = Math.floor(maxBytes / files)
    const fileBytes = Math.max(Math.floor(most / (this.open.size + 1)), 2 * first.length)
    let total = [...this.open].reduce((sum, file) => sum + file.fileBytes, fileBytes)
    if (fileBytes > most || total > maxBytes) throw new Error(`the log is too long for ${maxBytes} bytes`)
    const kept = this.ended.toReversed().filter(({ bytes }) => (total += bytes) <= maxBytes)
    for (const file of this.ended) if (!kept.includes(file)) unlink(file.path, () => undefined)
    this.ended = kept.toReversed()
    const path = join(directory, `${++this.last}.steps`)
    const file = new OpenFile(path, fileBytes, {
      onBroken,
      onEnd: () => {
        this.open.delete(file)
        this.ended = [...this.ended!, { path, bytes: file.length }]
      },
      isSlow: () => [...this.open].reduce((sum, { waitingBytes }) => sum + waitingBytes, 0) > maxWaitingBytes,
    })
    this.open.add(file)
    file.add(first)
    return file
  }

  private found(): ReadonlyArray<RingFile> {
    const { directory } = this.options
    mkdirSync(directory, { recursive: true, mode: 0o700 })
    const found = filesIn(directory)
    this.last = found.at(-1)?.number ?? 0
    return found.toSorted((a, b) => a.changedMs - b.changedMs)
  }
}

interface Listeners {
  readonly onBroken: (why: string) => void
  readonly onEnd: () => void
  readonly isSlow: () => boolean
}

/** A file that is being written. It never waits for the disk. */
export class OpenFile {
  length = 0
  private readonly stream: WriteStream
  isOpen = true

  constructor(
    path: string,
    readonly fileBytes: number,
    private readonly listeners: Listeners,
  ) {
    this.stream = createWriteStream(path, { mode: 0o600 })
    this.stream.on('error', ({ message }) => this.broken(message))
  }

  get waitingBytes(): number {
    return this.stream.writableLength
  }

  /** Adds a block. `block` has space for its header, and belongs to the file from now on. */
  add(block: Buffer): void {
    if (!this.isOpen) return
    const payload = block.subarray(blockHeaderBytes)
    block.writeUInt32LE(payload.length, 0)
    block.writeUInt32LE(crc32(payload), 4)
    this.length += block.length
    this.stream.write(block)
    if (this.listeners.isSlow()) this.broken('the disk is too slow for the recorded steps')
  }

  end(): void {
    if (!this.isOpen) return
    this.isOpen = false
    this.stream.end()
    this.listeners.onEnd()
  }

  private broken(why: string): void {
    if (!this.isOpen) return
    this.stream.destroy()
    this.end()
    this.listeners.onBroken(why)
  }
}
