import fs from 'node:fs'
import { callbackify } from 'node:util'
import { rename } from './rename.js'

export type Done<A = void> = (error: NodeJS.ErrnoException | null, value?: A) => void

/**
 * The calls of the operating system that the disk storage uses, as `node:fs` has them. A test gives another
 * implementation: one that fails, has no space, or stops at an exact call.
 */
export interface FileSystem {
  mkdir(path: string, options: { readonly recursive: true; readonly mode: number }, done: Done<string | undefined>): void
  readdir(path: string, done: Done<string[]>): void
  open(path: string, flags: string | number, mode: number, done: Done<number>): void
  close(fd: number, done: Done): void
  fstat(fd: number, done: Done<{ readonly size: number }>): void
  read(fd: number, target: Uint8Array, offset: number, length: number, position: number, done: Done<number>): void
  write(fd: number, bytes: Uint8Array, offset: number, length: number, position: number, done: Done<number>): void
  ftruncate(fd: number, length: number, done: Done): void
  /** Makes the contents durable, and what is needed to read them again. */
  fdatasync(fd: number, done: Done): void
  /** The same, and all other facts about a file; for a directory, its names. */
  fsync(fd: number, done: Done): void
  /**
   * A flag for `open`: a write to that file then returns when it is durable, as after `fdatasync`. So a write needs one
   * trip to the thread pool, not two. 0 if the system has no such flag, or none that reaches the disk.
   */
  readonly O_DSYNC: number
  rename(from: string, to: string, done: Done): void
  unlink(path: string, done: Done): void
  /** Removes a directory with all that it holds. Only a storage with several groups needs it. */
  rm?(path: string, options: { readonly recursive: true; readonly force: true }, done: Done): void
  /** False if no other process or storage can reach these files, as in a simulation. They are not locked then. */
  readonly isShared?: boolean
}

/** macOS has the flag but leaves the bytes in the disk's cache. `fdatasync` of libuv gets them out (`F_FULLFSYNC`). */
const O_DSYNC = process.platform === 'linux' ? fs.constants.O_DSYNC : 0

export const nodeFileSystem: FileSystem = { ...fs, O_DSYNC, rename: callbackify(rename) }
