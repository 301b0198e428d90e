import { spawnSync } from 'node:child_process'
import { readFileSync, rmSync } from 'node:fs'
import { basename, dirname } from 'node:path'
import { fileURLToPath } from 'node:url'

/** A system call that changes the directory of a state, and the child's word that an index is durable. */
export type FileCall =
  | { readonly _tag: 'Create' | 'Remove'; readonly name: string }
  | { readonly _tag: 'Rename'; readonly name: string; readonly to: string }
  | { readonly _tag: 'Write'; readonly name: string; readonly at: number; readonly bytes: Buffer; readonly isDurable: boolean }
  /** Without a name: of the directory. */
  | { readonly _tag: 'Sync'; readonly name: string | null; readonly hasFailed: boolean }
  | { readonly _tag: 'Acknowledged'; readonly index: number }

/** The `nth` of these system calls of each thread fails with this error. */
export interface Injection {
  readonly calls: string
  readonly error: 'EIO' | 'ENOSPC'
  readonly nth: number
}

export interface Traced {
  readonly calls: ReadonlyArray<FileCall>
  /** False if the state has stopped. */
  readonly isDone: boolean
  /**
   * The calls that were made to fail. The header of a database is written in place, and the engine gives up without it.
   */
  readonly injected: ReadonlyArray<'header' | 'other'>
}

export const hasStrace = (): boolean => spawnSync('strace', ['-V']).status === 0

const child = fileURLToPath(new URL('child.js', import.meta.url))
const ofHeader = /pwrite64.*, 128, \d+\) +=/
const followed = 'openat,lseek,write,writev,pwrite64,fsync,fdatasync,/^rename,/^unlink'

/** Runs the script in a new directory under strace, because the engine does not use the file system of Node. */
export const traced = (directory: string, injection?: Injection): Traced => {
  const log = `${directory}.strace`
  const injected = injection === undefined ? [] : ['-e', `inject=${injection.calls}:error=${injection.error}:when=${injection.nth}`]
  const whole = ['-f', '--seccomp-bpf', '-y', '-xx', '-s', `${1 << 20}`, '-e', 'status=successful,failed', '-e', `trace=${followed}`]
  // With one thread for files, the count of its calls is that of nearly all calls.
  const env = { ...process.env, UV_THREADPOOL_SIZE: '1' }
  const { status, stderr } = spawnSync('strace', [...whole, ...injected, '-o', log, process.execPath, child, directory], { env })
  if (status !== 0 && status !== 3) throw new Error(`the script ended with ${status} (${JSON.stringify(injection)}): ${stderr.toString()}`)
  const lines = readFileSync(log, 'latin1').split('\n')
  for (const path of [log, directory]) rmSync(path, { recursive: true, force: true })
  const failed = lines.filter((line) => line.endsWith('(INJECTED)'))
  return {
    calls: callsIn(lines, directory),
    isDone: status === 0,
    injected: failed.map((line) => (ofHeader.test(line) ? 'header' : 'other')),
  }
}

const unhex = (text: string): Buffer => Buffer.from(text.replaceAll('\\x', ''), 'hex')

const callsIn = (lines: ReadonlyArray<string>, directory: string): ReadonlyArray<FileCall> => {
  const files = new Map<string, { at: number; readonly isDurable: boolean }>()
  /** The lock of the engine is made anew at each start. */
  const nameOf = (path = ''): string | null => (dirname(path) === directory && !path.endsWith('-lock') ? basename(path) : null)
  return lines.flatMap((line): ReadonlyArray<FileCall> => {
    const [, call = '', args = '', result = ''] = /^\d+ +(\w+)\((.*)\) += (-?\d+)/.exec(line) ?? []
    const [, fd = '', hexPath = ''] = /^(\d+)<(.*?)>/.exec(args) ?? []
    const path = unhex(hexPath).toString()
    const texts = args.split('"').flatMap((part, i) => (i % 2 === 1 ? [unhex(part)] : []))
    const hasFailed = result === '-1'
    const name = nameOf(fd === '' ? texts[0]?.toString() : path)
    if (call.endsWith('sync') && (name !== null || path === directory)) return [{ _tag: 'Sync', name, hasFailed }]
    if (call === 'write' && fd === '1') return [{ _tag: 'Acknowledged', index: Number(texts[0]!.toString()) }]
    if (name === null || hasFailed) return []
    if (call.startsWith('rename')) return [{ _tag: 'Rename', name, to: basename(texts[1]!.toString()) }]
    if (call.startsWith('unlink')) return [{ _tag: 'Remove', name }]
    if (call === 'openat') {
      files.set(result, { at: 0, isDurable: args.includes('O_DSYNC') })
      return args.includes('O_CREAT') ? [{ _tag: 'Create', name }] : []
    }
    const file = files.get(fd)!
    if (call === 'lseek') {
      file.at = Number(result)
      return []
    }
    const at = call === 'pwrite64' ? Number(args.slice(args.lastIndexOf(' '))) : file.at
    if (call !== 'pwrite64') file.at += Number(result)
    return [{ _tag: 'Write', name, at, bytes: Buffer.concat(texts), isDurable: file.isDurable }]
  })
}
