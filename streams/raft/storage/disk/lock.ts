import { either } from 'fp-ts'
import * as t from 'io-ts'
import { randomBytes } from 'node:crypto'
import { mkdirSync, readFileSync, readlinkSync, renameSync, rmdirSync, statSync, unlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { kill, pid } from 'node:process'
import type { StorageError } from '../storage.js'
import { hasCode, storageError } from './errors.js'
import { directoryMode, fileMode } from './handles.js'

/*
 * The lock allows one process per data directory. It is a directory with a file that names its holder. It is made
 * beside the final path and then renamed, so it is complete or absent. A rename onto a lock that is not empty fails.
 * The calls are synchronous: there are few, they run once, and synchronous code is easier to check.
 *
 * A killed holder leaves its lock behind. The holder is identified by its process id, the start time of that process,
 * and the boot, if the system reports them (Linux does). On other systems, a new process with the same id counts as the
 * holder. Containers that share a data directory but not their process ids cannot see each other: never mount one
 * directory twice.
 *
 * A worker thread can end without its process. So its lock names the thread too, if the system reports it.
 */

const Process = t.strict({
  pid: t.number,
  /** In ticks since boot; null if the system does not report it. */
  startedAt: t.union([t.string, t.null]),
  boot: t.union([t.string, t.null]),
  /** 16 hexadecimal digits, drawn at random. */
  token: t.string,
})
const Thread = t.strict({ id: t.number, startedAt: t.union([t.string, t.null]) })
const Holder = t.intersection([Process, t.exact(t.partial({ thread: Thread }))])
type Holder = t.TypeOf<typeof Holder>

const attempt = <A>(call: () => A): either.Either<unknown, A> => either.tryCatch(call, (error) => error)

const textOf = (path: string): string | null => either.getOrElseW(() => null)(attempt(() => readFileSync(path, 'latin1')))

const boot = (): string | null => textOf('/proc/sys/kernel/random/boot_id')?.trim() ?? null

/** When a process or thread began; null if the system does not say; undefined for a zombie, which holds nothing. */
const startOf = (process: number | string): string | null | undefined => {
  const stat = textOf(`/proc/${process}/stat`)
  if (stat === null) return null
  // The name before this field may contain any character.
  const [state, ...rest] = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  return state === 'Z' ? undefined : (rest[18] ?? null)
}

const differ = (a: string | null, b: string | null): boolean => a !== null && b !== null && a !== b

/** Nothing for the main thread, which lives as long as its process. */
const ownThread = (): Pick<Holder, 'thread'> => {
  const path = either.getOrElse(() => '')(attempt(() => readlinkSync('/proc/thread-self')))
  const id = Number(path.split('/')[2])
  return path === `${pid}/task/${id}` && id !== pid ? { thread: { id, startedAt: startOf(path) ?? null } } : {}
}

/** Node finishes the file operations of a worker before its thread ends. */
const hasEnded = (process: number, { id, startedAt }: t.TypeOf<typeof Thread>): boolean => {
  const path = `${process}/task/${id}`
  const found = attempt(() => statSync(`/proc/${path}`))
  return either.isLeft(found) ? hasCode(found.left, 'ENOENT') : differ(startedAt, startOf(path) ?? null)
}

const isAlive = (holder: Holder): boolean => {
  if (differ(holder.boot, boot())) return false
  const asked = attempt(() => kill(holder.pid, 0)) // Signal 0 only asks whether the process exists.
  if (either.isLeft(asked) && hasCode(asked.left, 'ESRCH')) return false
  const start = startOf(holder.pid)
  if (start === undefined || differ(holder.startedAt, start)) return false
  // A system that hides the process hides its threads too.
  return start === null || holder.thread === undefined || !hasEnded(holder.pid, holder.thread)
}

/** The holder of a lock. Null if its file makes no sense; undefined without a file: then the lock is being removed. */
const holderOf = (lock: string): Holder | null | undefined => {
  const text = textOf(join(lock, 'holder'))
  if (text === null) return undefined
  const json = attempt(() => JSON.parse(text) as unknown)
  const holder = either.chainW((value: unknown) => Holder.decode(value))(json)
  // The token becomes part of a path, so accept only what this file would have written.
  return either.isRight(holder) && holder.right.pid > 0 && /^[0-9a-f]{16}$/.test(holder.right.token) ? holder.right : null
}

/**
 * Do not remove recursively. Once the file is gone, another process may take the lock; `rmdir` then leaves its lock
 * alone.
 */
const remove = (lock: string): void => {
  attempt(() => unlinkSync(join(lock, 'holder')))
  attempt(() => rmdirSync(lock))
}

/** Moves the lock that was prepared at `made` into place. False if there is a lock already. */
const install = (made: string, lock: string): boolean => {
  const moved = attempt(() => renameSync(made, lock))
  if (either.isRight(moved)) return true
  if (hasCode(moved.left, 'ENOTEMPTY', 'EEXIST', 'EPERM', 'ENOTDIR')) return false
  throw moved.left
}

const locked = (lock: string, holder: Holder | null | undefined): StorageError =>
  storageError(
    'Locked',
    holder === null || holder === undefined
      ? `${lock} has just been taken by another process. Each server needs a data directory of its own.`
      : `${lock} is held by ${holder.pid === pid ? 'this process' : 'the process'} with id ${holder.pid}. Stop that one first, or give this server a data directory of its own.${staleAdvice(lock, holder)}`,
  )

/** Without the start of the holder, its id may belong to any program by now. */
const staleAdvice = (lock: string, { startedAt }: Holder): string =>
  startedAt === null
    ? ` If that process runs no server on this directory, as after a restart of the machine, leave it alone and delete ${lock}.`
    : ''

/** Windows also refuses the rename while a virus scanner reads the new lock. All tries then take two seconds. */
const waitForScanner = (): void => {
  if (process.platform === 'win32') Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20)
}

/** While others take and release the lock, it is tried at most this many times. */
const maxTries = 100

/** A lock that is held, and a way to release it. */
export type Unlock = () => void

/**
 * Takes `lock`, also from a dead holder. Throws the errors of the file system.
 *
 * Two processes may find the same dead holder. A process may remove that lock only while it holds a second lock, which
 * is named after the dead one, and only after it has looked again. So no process removes a lock that was taken
 * meanwhile. If the process with the second lock dies, its lock is dead too, and is taken over in the same way.
 *
 * A lock without its file is being removed. It is not dead: another process may replace it at any moment. So this
 * one tries to take the lock too, and removes nothing.
 */
export const takeLock = (lock: string): either.Either<StorageError, Unlock> => {
  const token = randomBytes(8).toString('hex')
  const made = `${lock}.${token}`
  const own: Holder = { pid, startedAt: startOf(pid) ?? null, boot: boot(), token, ...ownThread() }
  mkdirSync(made, { mode: directoryMode })
  try {
    writeFileSync(join(made, 'holder'), JSON.stringify(own), { mode: fileMode })
    let found: Holder | null | undefined
    for (let tries = 0; found === undefined && tries < maxTries; tries++) {
      if (install(made, lock)) return either.right(() => remove(lock))
      found = holderOf(lock)
      if (found === undefined) waitForScanner()
    }
    // The file of a running holder is always complete. If it makes no sense, a power loss left it.
    if (found === undefined || (found !== null && isAlive(found))) return either.left(locked(lock, found))
    return either.chain((leaveTakeover: Unlock) => {
      try {
        const again = holderOf(lock)
        if (again === undefined || again?.token !== found?.token) return either.left(locked(lock, again))
        remove(lock)
        return install(made, lock) ? either.right(() => remove(lock)) : either.left(locked(lock, holderOf(lock)))
      } finally {
        leaveTakeover()
      }
    })(takeLock(`${lock}.of-${found?.token ?? 'nobody'}`))
  } finally {
    remove(made)
  }
}
