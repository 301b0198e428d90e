import { describe, expect, it } from '@jest/globals'
import { either } from 'fp-ts'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { Worker } from 'node:worker_threads'
import { diskStorage } from '../../../streams/raft/storage/disk/diskStorage.js'
import { takeLock } from '../../../streams/raft/storage/disk/lock.js'
import { dataDirectory, done, errorOf, hasty, opened, temporaryDirectory } from './support.js'

interface Holder {
  readonly pid: number
  readonly startedAt: string | null
  readonly boot: string | null
  readonly token: string
}

const holderOf = (lock: string): Holder => JSON.parse(readFileSync(join(lock, 'holder'), 'utf8')) as Holder

/** A lock as this process would make it, with these changes. */
const leave = (lock: string, change: Partial<Holder> | string): void => {
  const probe = join(temporaryDirectory(), 'probe')
  const unlock = takeLock(probe)
  const own = holderOf(probe)
  if (either.isRight(unlock)) unlock.right()
  mkdirSync(lock)
  writeFileSync(join(lock, 'holder'), typeof change === 'string' ? change : JSON.stringify({ ...own, ...change }))
}

/** The id of a process that has ended. */
const deadPid = (): number => Number(execFileSync(process.execPath, ['-p', 'process.pid']).toString())

const gone = deadPid()
/** True if this system reports the start times of processes, and names the boot. */
const tells = existsSync('/proc/self/stat')
const first = '0000000000000001'

const aLock = (): string => join(temporaryDirectory(), 'lock')

describe('the lock', () => {
  it('has one holder, until it is released', () => {
    const lock = aLock()
    const first = takeLock(lock)
    const { pid, startedAt, boot } = holderOf(lock)
    expect([pid, startedAt !== null, boot !== null]).toEqual([process.pid, tells, tells])
    expect([lock, join(lock, 'holder')].map((path) => statSync(path).mode & 0o777)).toEqual([0o700, 0o600])
    expect(takeLock(lock)).toMatchObject({
      left: { _tag: 'Locked', message: expect.stringContaining(`this process with id ${process.pid}`) },
    })
    if (either.isRight(first)) first.right()
    expect(either.isRight(takeLock(lock))).toBe(true)
  })

  it('of a living process is left alone, and the error names the process', async () => {
    const child = spawn(process.execPath, ['-e', 'setInterval(() => {}, 1000)'])
    await once(child, 'spawn')
    try {
      const lock = aLock()
      const startedAt = tells ? readFileSync(`/proc/${child.pid}/stat`, 'latin1').split(') ')[1]!.split(' ')[19]! : null
      leave(lock, { pid: child.pid!, startedAt })
      expect(takeLock(lock)).toMatchObject({
        left: { _tag: 'Locked', message: expect.stringContaining(`the process with id ${child.pid}. Stop that one first`) },
      })
      expect(holderOf(lock).pid).toBe(child.pid)
    } finally {
      child.kill()
    }
  })

  it.each<{ readonly why: string; readonly left: Partial<Holder> | string }>([
    { why: 'whose process has ended', left: { pid: gone } },
    ...(tells
      ? [
          { why: 'whose process id was given to another', left: { startedAt: '1' } },
          { why: 'of another boot', left: { boot: 'another' } },
        ]
      : []),
    { why: 'that a power loss left empty', left: '' },
    { why: 'that names no process', left: { pid: 0 } },
    { why: 'whose token would lead elsewhere', left: { pid: gone, token: '../../elsewhere' } },
    { why: 'that a power loss left garbled', left: '\0\0\0' },
  ])('$why is taken over, and nothing is left beside it', ({ left }) => {
    const lock = aLock()
    leave(lock, left)
    expect(either.isRight(takeLock(lock))).toBe(true)
    expect(holderOf(lock)).toMatchObject({ pid: process.pid })
    expect(readdirSync(join(lock, '..'))).toEqual(['lock'])
  })

  it('of a worker thread is left alone while that runs, and taken over when it has ended', async () => {
    const lock = aLock()
    const worker = new Worker(racerScript(lock), { stdin: true, stdout: true })
    const lines = createInterface({ input: worker.stdout })[Symbol.asyncIterator]()
    worker.stdin!.write('go\n')
    expect([(await lines.next()).value, (await lines.next()).value]).toEqual(['ready', 'held'])
    expect(takeLock(lock)).toMatchObject({ left: { _tag: 'Locked' } })
    await worker.terminate()
    expect(either.isRight(takeLock(lock))).toBe(tells)
  })

  it('whose holder died while it removed another one is taken over, too', () => {
    const lock = aLock()
    leave(lock, { pid: gone, token: first })
    leave(`${lock}.of-${first}`, { pid: gone, token: '0000000000000002' })
    expect(either.isRight(takeLock(lock))).toBe(true)
    expect(readdirSync(join(lock, '..'))).toEqual(['lock'])
  })

  it('that another process is just taking over is left to that one', () => {
    const lock = aLock()
    leave(lock, { pid: gone, token: first })
    leave(`${lock}.of-${first}`, {})
    expect(takeLock(lock)).toMatchObject({ left: { _tag: 'Locked' } })
    expect(holderOf(lock).token).toBe(first)
  })

  it('without its file is being removed, and is not taken over: its next holder may be there already', () => {
    const lock = aLock()
    mkdirSync(lock)
    writeFileSync(join(lock, 'other'), '') // So its place cannot be taken.
    leave(`${lock}.of-nobody`, {}) // A process that takes over a lock without a name meets this one.
    expect(takeLock(lock)).toMatchObject({ left: { message: expect.stringContaining('has just been taken by another process') } })
  })

  it('of a dead process is taken over by exactly one of many processes at once', async () => {
    const directory = temporaryDirectory()
    const lock = join(directory, 'lock')
    const script = racerScript(lock)
    const racers = await Promise.all(Array.from({ length: 4 }, () => racer(script)))
    const rounds = 25
    for (let round = 0; round < rounds; round++) {
      leave(lock, { pid: gone, token: String(round).padStart(16, '0') })
      for (const { child } of racers) child.stdin.write('go\n')
      const outcomes = await Promise.all(racers.map(({ line }) => line()))
      expect(outcomes.sort()).toEqual(['held', 'locked', 'locked', 'locked'])
      for (const { child } of racers) child.stdin.write('leave\n')
      await Promise.all(racers.map(({ line }) => line()))
      expect(readdirSync(directory)).toEqual([])
    }
    for (const { child } of racers) child.stdin.end()
    await Promise.all(racers.map(({ child }) => once(child, 'exit')))
  })
})

/** A program that tries to take the lock on each `go`, and releases it on `leave`. */
const racerScript = (lock: string): string => {
  const directory = temporaryDirectory()
  const root = fileURLToPath(new URL('../../..', import.meta.url))
  const module = join(directory, 'lock.cjs')
  execFileSync(join(root, 'node_modules/.bin/esbuild'), [
    join(root, 'streams/raft/storage/disk/lock.ts'),
    '--bundle',
    '--platform=node',
    '--log-level=error',
    `--outfile=${module}`,
  ])
  const script = join(directory, 'racer.cjs')
  writeFileSync(
    script,
    `
    const { takeLock } = require(${JSON.stringify(module)})
    let taken
    console.log('ready')
    require('node:readline').createInterface({ input: process.stdin }).on('line', (line) => {
      if (line === 'go') {
        taken = takeLock(${JSON.stringify(lock)})
        console.log(taken._tag === 'Right' ? 'held' : 'locked')
      } else {
        if (taken._tag === 'Right') taken.right()
        console.log('left')
      }
    })
  `,
  )
  return script
}

const racer = async (script: string) => {
  const child = spawn(process.execPath, [script], { stdio: ['pipe', 'pipe', 'inherit'] })
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]()
  const line = async (): Promise<string> => String((await lines.next()).value)
  expect(await line()).toBe('ready')
  return { child, line }
}

describe('a data directory', () => {
  it('is open once in a process', async () => {
    const directory = await dataDirectory()
    const { open } = await opened(diskStorage(directory, { fileSystem: hasty }))
    expect(await errorOf(diskStorage(directory).open())).toMatchObject({
      _tag: 'Locked',
      message: expect.stringContaining(`(id ${process.pid})`),
    })
    await done(open.close())
    const again = await opened(diskStorage(directory, { fileSystem: hasty }))
    await done(again.open.close())
  })

  it('that another process has open is refused, and does not change', async () => {
    const directory = await dataDirectory()
    leave(join(directory, 'lock'), { pid: process.ppid, startedAt: null })
    expect(await errorOf(diskStorage(directory).open())).toMatchObject({
      _tag: 'Locked',
      message: expect.stringContaining(`id ${process.ppid}`),
    })
    expect(holderOf(join(directory, 'lock')).pid).toBe(process.ppid)
  })
})
