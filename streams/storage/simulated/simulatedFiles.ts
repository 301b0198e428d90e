import type { Done, FileSystem } from '../disk/fileSystem.js'
import { type SimulatedDirectory, systemError } from './simulatedDirectory.js'
import type { SimulatedFile } from './simulatedFile.js'

/**
 * How a call ends. `killed`: the process is killed meanwhile, and a durable write is not synced. `failed`: with an I/O
 * error; what was not synced by then never will be. `full`: the disk has no space, so no file can grow.
 */
export type Fate = 'done' | 'killed' | 'failed' | 'full'

/** A call that has reached the disk. */
export interface DiskCall {
  /** A `sync` makes something durable. It may write it first. */
  readonly kind: 'write' | 'sync' | 'other'
  readonly perform: (fate: Fate) => Performed
}

/** A call that was done, or that failed with this error code. */
export interface Performed {
  readonly error: string | null
  /** Gives the answer to the process. */
  readonly answer: () => void
}

interface OpenFile {
  /** Null for the directory. */
  readonly file: SimulatedFile | null
  /** A write to it is a write and a sync. */
  readonly durably: boolean
}

/** The path of the only directory. No real directory has it. */
export const simulatedPath = '/simulated-data'

const O_DSYNC = 1 << 12

/**
 * The files of one directory on a disk that loses unsynced data: contents sector by sector, and names. `conduct` gets
 * every call, and decides when and how it ends. A call that it does not perform is never answered.
 */
export class SimulatedFiles {
  readonly fileSystem: FileSystem
  private readonly open = new Map<number, OpenFile>()
  /** Directories in the only one share its names. */
  private readonly directories = new Set([simulatedPath])
  private nextFd = 3

  /** With `dsync`, on an operating system that has `O_DSYNC`. */
  constructor(
    readonly directory: SimulatedDirectory,
    dsync: boolean,
    private readonly conduct: (call: DiskCall) => void,
  ) {
    this.fileSystem = { ...this.operations, O_DSYNC: dsync ? O_DSYNC : 0, isShared: false }
  }

  private readonly operations: Omit<FileSystem, 'O_DSYNC'> = {
    mkdir: (path, _options, done) => this.call<string | undefined>('other', done, () => void this.directories.add(path)),
    readdir: (path, done) =>
      this.call('other', done, () => {
        if (!this.directories.has(path)) throw systemError('ENOENT')
        return this.directory.list()
      }),
    open: (path, flags, _mode, done) =>
      this.call('other', done, () => {
        const file = this.directories.has(path) ? null : this.directory.open(path, flags)
        this.open.set(this.nextFd, { file, durably: typeof flags === 'number' && (flags & O_DSYNC) !== 0 })
        return this.nextFd++
      }),
    close: (fd, done) => this.call('other', done, () => void this.open.delete(fd)),
    fstat: (fd, done) => this.call('other', done, () => ({ size: this.at(fd).size })),
    read: (fd, target, offset, length, position, done) =>
      this.call('other', done, () => this.at(fd).read(target, offset, length, position)),
    write: (fd, bytes, offset, length, position, done) => {
      const durably = this.open.get(fd)?.durably === true
      this.call(durably ? 'sync' : 'write', done, (fate) => {
        const file = this.at(fd)
        const written = fate === 'full' ? Math.min(length, file.size - position) : length
        if (written <= 0) throw systemError('ENOSPC')
        file.write(bytes.subarray(offset, offset + written), position)
        if (durably && fate !== 'killed') sync(file, fate)
        else if (fate === 'failed') throw systemError('EIO')
        return written
      })
    },
    ftruncate: (fd, length, done) => this.call('other', done, () => this.at(fd).truncate(length)),
    fdatasync: (fd, done) => this.call('sync', done, (fate) => sync(this.at(fd), fate)),
    fsync: (fd, done) => this.call('sync', done, (fate) => sync(this.open.get(fd)?.file ?? this.directory, fate)),
    rename: (from, to, done) => this.call('other', done, () => this.directory.rename(from, to)),
    unlink: (path, done) => this.call('other', done, () => this.directory.unlink(path)),
  }

  private at(fd: number): SimulatedFile {
    const file = this.open.get(fd)?.file
    if (!file) throw systemError('EBADF')
    return file
  }

  private call<A>(kind: DiskCall['kind'], done: Done<A>, perform: (fate: Fate) => A): void {
    this.conduct({
      kind,
      perform: (fate) => {
        try {
          const value = perform(fate)
          return { error: null, answer: () => done(null, value) }
        } catch (thrown) {
          const error = thrown as NodeJS.ErrnoException
          return { error: error.code ?? error.message, answer: () => done(error) }
        }
      },
    })
  }
}

const sync = (what: SimulatedFile | SimulatedDirectory, fate: Fate): void => {
  if (fate !== 'failed') return what.sync()
  what.failSync()
  throw systemError('EIO')
}
