import { either } from 'fp-ts'
import { randomBytes } from 'node:crypto'
import { mkdirSync, readFileSync, renameSync, rmdirSync, statSync, unlinkSync, writeFileSync } from 'node:fs'
import { readFile, stat } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import type { StorageError } from '../storage.js'
import { attempt, hasCode } from './errors.js'
import { directoryMode, fileMode } from './handles.js'
import { lockSocketName } from './layout.js'
import { heldBy, justTaken, ofAnotherUser } from './lockErrors.js'
import { type Holder, isOfOtherContainer, isOfOtherKernel, ownHolder, parseHolder, runsHere } from './lockHolder.js'
import { hasPulse, type Pulse, startPulse } from './lockPulse.js'
import { listenIn, probe, removeDeadSockets } from './lockSocket.js'

/*
 * The lock allows one process per data directory. It is a directory with a file that names its holder. It is made
 * beside the final path and then renamed, so it is complete or absent. A rename onto a lock that is not empty fails.
 *
 * A killed holder leaves its lock behind, and its socket shows that it is dead. The socket listens from before the lock
 * is taken until after it is released, so a living holder never seems dead. The socket lies beside the lock, because
 * releases up to 0.7.0 cannot take over a lock that has a second file.
 */

/** A lock that this process has taken. */
export interface Lock extends Pick<Pulse, 'isOverdue'> {
  /** False if the lock or its socket was deleted, or if another process has the lock now. */
  readonly isHeld: () => Promise<boolean>
  readonly release: () => void
}

/** A process that wants a lock. */
interface Contender {
  readonly own: Holder
  readonly hasSocket: boolean
}

/** Takes the lock at `path`, also from a dead holder. Rejects with the errors of the file system. */
export const takeLock = async (path: string): Promise<either.Either<StorageError, Lock>> => {
  const lock = resolve(path) // The program may change its working directory later.
  const own = ownHolder(randomBytes(8).toString('hex'))
  const stopListening = await listenIn(dirname(lock), lockSocketName(own.token))
  const contender = { own, hasSocket: stopListening !== null }
  let pulse: Pulse | undefined
  const release = (): void => {
    pulse?.stop()
    if (pulse !== undefined) removeUnlessLost(lock, own)
    stopListening?.()
  }
  try {
    const refused = await contend(lock, contender)
    if (refused === null) pulse = startPulse(holderFile(lock), () => isHeld(lock, contender))
    const refusal = refused ?? (await tidyUp(lock, contender))
    if (refusal === null) return either.right({ isHeld: () => isHeld(lock, contender), isOverdue: pulse!.isOverdue, release })
    release()
    return either.left(refusal)
  } catch (error) {
    release()
    throw error
  }
}

/** While others take and release the lock, it is tried at most this many times. */
const maxTries = 100

/**
 * Null if the contender has the lock now.
 *
 * A lock without its file is being removed. It is not dead: another process may replace it at any moment. So this
 * one tries to take the lock too, and removes nothing.
 */
const contend = async (lock: string, contender: Contender): Promise<StorageError | null> => {
  const { own, hasSocket } = contender
  const made = `${lock}.${own.token}`
  mkdirSync(made, { mode: directoryMode })
  try {
    writeFileSync(holderFile(made), JSON.stringify({ ...own, ...(hasSocket && { inode: inodeOf(made), device: deviceOf(lock) }) }), {
      mode: fileMode,
    })
    for (let tries = 0; tries < maxTries; tries++) {
      if (install(made, lock)) return null
      const found = holderOf(lock)
      // The file of a running holder is always complete. If it makes no sense, a power loss left it.
      if (found && (await isAlive(lock, found, made))) return heldBy(lock, found)
      if (found !== undefined) return await takeOver(lock, found, made, contender)
      waitForScanner()
    }
    return justTaken(lock)
  } catch (error) {
    if (hasCode(error, 'EACCES')) return ofAnotherUser(lock)
    throw error
  } finally {
    remove(made)
  }
}

/**
 * Two processes may find the same dead holder. A process may remove that lock only while it holds a second lock, which
 * is named after the dead one, and only after it has looked again. So no process removes a lock that was taken
 * meanwhile. If the process with the second lock dies, its lock is dead too, and is taken over in the same way.
 */
const takeOver = async (lock: string, dead: Holder | null, made: string, contender: Contender): Promise<StorageError | null> => {
  const second = `${lock}.of-${dead?.token ?? 'nobody'}`
  const refusal = await contend(second, contender)
  if (refusal !== null) return refusal._tag === 'Locked' ? justTaken(lock) : refusal
  try {
    const again = holderOf(lock)
    if (again !== undefined && again?.token === dead?.token) remove(lock)
    return install(made, lock) ? null : justTaken(lock)
  } finally {
    remove(second)
  }
}

/**
 * A socket that answers decides, even if the holder names another boot: some containers get a boot id of their own. On
 * another kernel, only the pulse shows a holder. A second mount of the volume has a device of its own, through which
 * each socket refuses and inodes may differ. Otherwise a dead socket decides, or else the process id, unless the lock
 * is a copy. `tar` leaves sockets out of its copies.
 */
const isAlive = async (lock: string, holder: Holder, made: string): Promise<boolean> => {
  const socket = await probe(dirname(lock), lockSocketName(holder.token))
  if (socket === 'Listening') return true
  const isBeating = (): Promise<boolean> => hasPulse(holderFile(lock), holderFile(made))
  if (isOfOtherKernel(holder)) return runsHere(holder) || isBeating()
  const hasSocket = holder.inode !== undefined
  const mayBeCopy = hasSocket && holder.inode !== inodeOf(lock)
  if (hasSocket && holder.device !== deviceOf(lock))
    return isOfOtherContainer(holder) ? isBeating() : runsHere(holder) && (!mayBeCopy || isBeating())
  if (socket === 'Dead' || mayBeCopy) return false
  if (!isOfOtherContainer(holder)) return runsHere(holder)
  return (hasSocket && socket === 'Forbidden') || isBeating()
}

/** A new socket refuses for a moment before it listens. So the former holder may have removed this contender's too. */
const tidyUp = async (lock: string, contender: Contender): Promise<StorageError | null> => {
  await removeDeadSockets(dirname(lock), lockSocketName(contender.own.token))
  return (await isHeld(lock, contender)) ? null : justTaken(lock)
}

/** An error of the disk proves no loss, so the next look decides. */
const isHeld = async (lock: string, { own, hasSocket }: Contender): Promise<boolean> => {
  try {
    if (hasSocket) await stat(join(dirname(lock), lockSocketName(own.token)))
    return parseHolder(await readFile(holderFile(lock), 'latin1'))?.token === own.token
  } catch (error) {
    return !hasCode(error, 'ENOENT', 'ENOTDIR')
  }
}

const holderFile = (lock: string): string => join(lock, 'holder')

const inodeOf = (lock: string): string | undefined => statSync(lock, { bigint: true, throwIfNoEntry: false })?.ino.toString()

const deviceOf = (lock: string): string => statSync(dirname(lock), { bigint: true }).dev.toString()

/** The holder of a lock. Null if its file makes no sense; undefined without a file: then the lock is being removed. */
const holderOf = (lock: string): Holder | null | undefined => {
  const text = attempt(() => readFileSync(holderFile(lock), 'latin1'))
  if (either.isRight(text)) return parseHolder(text.right)
  // Windows gives `EPERM` for a file that is being removed.
  if (hasCode(text.left, 'ENOENT', 'ENOTDIR', 'EPERM', 'EBUSY')) return undefined
  throw text.left
}

/** Moves the lock that was prepared at `made` into place. False if there is a lock already. */
const install = (made: string, lock: string): boolean => {
  const moved = attempt(() => renameSync(made, lock))
  if (either.isRight(moved)) return true
  if (hasCode(moved.left, 'ENOTEMPTY', 'EEXIST', 'EPERM', 'ENOTDIR')) return false
  throw moved.left
}

/** Windows also refuses the rename while a virus scanner reads the new lock. All tries then take two seconds. */
const waitForScanner = (): void => {
  if (process.platform === 'win32') Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20)
}

/**
 * Do not remove recursively. Once the file is gone, another process may take the lock; `rmdir` then leaves its lock
 * alone.
 */
const remove = (lock: string): void => {
  attempt(() => unlinkSync(holderFile(lock)))
  attempt(() => rmdirSync(lock))
}

/** A holder must not remove the lock of a successor. If it has no file descriptor to look with, it assumes none. */
const removeUnlessLost = (lock: string, own: Holder): void => {
  const found = attempt(() => holderOf(lock))
  if (either.isLeft(found) || found.right?.token === own.token) remove(lock)
}
