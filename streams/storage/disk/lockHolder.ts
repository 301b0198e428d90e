import { either } from 'fp-ts'
import * as t from 'io-ts'
import { readFileSync, readlinkSync, statSync } from 'node:fs'
import { hostname } from 'node:os'
import { kill, pid } from 'node:process'
import { attempt, hasCode } from './errors.js'

/*
 * The holder of a lock is named by its process id, the start time of that process, and the boot, if the system reports
 * them (Linux does). On other systems, a new process with the same id counts as the holder. A worker thread can end
 * without its process, so its lock names the thread too.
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
const Holder = t.intersection([
  Process,
  t.exact(
    t.partial({
      thread: Thread,
      /** The name of the machine. It tells kernels apart where the system names no boot. */
      host: t.string,
      /** Each container has a namespace of its own, in which its process ids count. */
      namespace: t.string,
      /** The inode of the lock, which its copies do not have. Only a holder with a socket names it. */
      inode: t.string,
      /** The device through which it reaches the directory. Its socket answers only through that one. */
      device: t.string,
    }),
  ),
])
export type Holder = t.TypeOf<typeof Holder>

/** The calling thread of this process. */
export const ownHolder = (token: string): Holder => ({
  pid,
  startedAt: startOf(pid) ?? null,
  boot: boot(),
  host: hostname(),
  token,
  ...ownNamespace(),
  ...ownThread(),
})

/** Null if the text names no holder. */
export const parseHolder = (text: string): Holder | null => {
  const json = attempt(() => JSON.parse(text) as unknown)
  const holder = either.chainW((value: unknown) => Holder.decode(value))(json)
  // The token becomes part of a path, so accept only what a holder would have written.
  return either.isRight(holder) && holder.right.pid > 0 && /^[0-9a-f]{16}$/.test(holder.right.token) ? holder.right : null
}

/** True for a holder on another machine, or from before a reboot. */
export const isOfOtherKernel = (holder: Holder): boolean =>
  holder.boot === null || boot() === null ? differ(holder.host ?? null, hostname()) : holder.boot !== boot()

export const isOfOtherContainer = (holder: Holder): boolean => differ(holder.namespace ?? null, ownNamespace().namespace ?? null)

/** True if this process can see the holder running. It cannot see the processes of another container. */
export const runsHere = (holder: Holder): boolean => {
  if (differ(holder.boot, boot()) || isOfOtherContainer(holder)) return false
  const asked = attempt(() => kill(holder.pid, 0)) // Signal 0 only asks whether the process exists.
  if (either.isLeft(asked) && hasCode(asked.left, 'ESRCH')) return false
  const start = startOf(holder.pid)
  if (start === undefined || differ(holder.startedAt, start)) return false
  // A system that hides the process hides its threads too.
  return start === null || holder.thread === undefined || !hasEnded(holder.pid, holder.thread)
}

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

const ownNamespace = (): Pick<Holder, 'namespace'> =>
  either.getOrElse(() => ({}))(attempt(() => ({ namespace: readlinkSync('/proc/self/ns/pid') })))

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
