import { afterEach, describe, expect, it, jest } from '@jest/globals'
import { either } from 'fp-ts'
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { Server, Socket } from 'node:net'
import { dirname, join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { Worker } from 'node:worker_threads'
import { logIndex, term } from '../../../src/raft/ids.js'
import { bootstrap } from '../../../streams/storage/disk/bootstrap.js'
import { diskStorage } from '../../../streams/storage/disk/diskStorage.js'
import { lockSocketName, segmentFile } from '../../../streams/storage/disk/layout.js'
import { type Lock, takeLock } from '../../../streams/storage/disk/lock.js'
import { type Holder, ownHolder } from '../../../streams/storage/disk/lockHolder.js'
import { probe } from '../../../streams/storage/disk/lockSocket.js'
import { persist } from '../../raft/servers.js'
import { configuration, dataDirectory, done, errorOf, hasty, opened, temporaryDirectory, withDisk } from '../support.js'

const holderOf = (lock: string): Holder => JSON.parse(readFileSync(join(lock, 'holder'), 'utf8')) as Holder

/** A lock as this process would make it without a socket, with these changes. */
const leave = (lock: string, change: Partial<Holder> | string): void => {
  mkdirSync(lock)
  writeFileSync(join(lock, 'holder'), typeof change === 'string' ? change : JSON.stringify({ ...ownHolder('a'.repeat(16)), ...change }))
}

const taken: Lock[] = []
afterEach(() => taken.splice(0).forEach((lock) => lock.release()))

/** True if this process now has the lock, until the test ends. */
const takes = async (lock: string): Promise<boolean> => {
  const result = await takeLock(lock)
  return either.isRight(result) && taken.push(result.right) > 0
}

/** The names beside a lock, where `socket` stands for that of its holder. */
const namesBeside = (lock: string) => readdirSync(dirname(lock)).map((name) => name.replace(lockSocketName(holderOf(lock).token), 'socket'))

/** The id of a process that has ended. */
const deadPid = (): number => Number(execFileSync(process.execPath, ['-p', 'process.pid']).toString())

const gone = deadPid()
/** True if this system reports the start times of processes, and names the boot. */
const tells = existsSync('/proc/self/stat')
const ownNames = tells ? ['lock', 'socket'] : ['lock']
const first = '0000000000000001'

const aLock = (): string => join(temporaryDirectory(), 'lock')

describe('the lock', () => {
  it('has one holder, until it is released', async () => {
    const lock = aLock()
    await takes(lock)
    const { pid, startedAt, boot } = holderOf(lock)
    expect([pid, startedAt !== null, boot !== null]).toEqual([process.pid, tells, tells])
    expect([lock, join(lock, 'holder')].map((path) => statSync(path).mode & 0o777)).toEqual([0o700, 0o600])
    expect(await takeLock(lock)).toMatchObject({
      left: { _tag: 'Locked', message: expect.stringContaining(`this process with id ${process.pid}`) },
    })
    taken.pop()!.release()
    expect(readdirSync(dirname(lock))).toEqual([])
    expect(await takes(lock)).toBe(true)
  })

  it('of a living process is left alone, and the error names the process', async () => {
    const child = spawn(process.execPath, ['-e', 'setInterval(() => {}, 1000)'])
    await once(child, 'spawn')
    try {
      const lock = aLock()
      const startedAt = tells ? readFileSync(`/proc/${child.pid}/stat`, 'latin1').split(') ')[1]!.split(' ')[19]! : null
      leave(lock, { pid: child.pid!, startedAt })
      expect(await takeLock(lock)).toMatchObject({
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
  ])('$why is taken over, and nothing is left beside it', async ({ left }) => {
    const lock = aLock()
    leave(lock, left)
    expect(await takes(lock)).toBe(true)
    expect(holderOf(lock)).toMatchObject({ pid: process.pid })
    expect(namesBeside(lock)).toEqual(ownNames)
  })

  it('of a worker thread is left alone while that runs, and taken over when it has ended', async () => {
    const lock = aLock()
    const worker = new Worker(racerScript(lock), { stdin: true, stdout: true })
    const lines = createInterface({ input: worker.stdout })[Symbol.asyncIterator]()
    worker.stdin!.write('go\n')
    expect([(await lines.next()).value, (await lines.next()).value]).toEqual(['ready', 'held'])
    expect(await takeLock(lock)).toMatchObject({ left: { _tag: 'Locked' } })
    await worker.terminate()
    expect(await takes(lock)).toBe(tells)
  })

  it('whose holder died while it removed another one is taken over, too', async () => {
    const lock = aLock()
    leave(lock, { pid: gone, token: first })
    leave(`${lock}.of-${first}`, { pid: gone, token: '0000000000000002' })
    expect(await takes(lock)).toBe(true)
    expect(namesBeside(lock)).toEqual(ownNames)
  })

  it('that another process is just taking over is left to that one', async () => {
    const lock = aLock()
    leave(lock, { pid: gone, token: first })
    leave(`${lock}.of-${first}`, {})
    expect(await takeLock(lock)).toMatchObject({ left: { _tag: 'Locked' } })
    expect(holderOf(lock).token).toBe(first)
  })

  it('without its file is being removed, and is not taken over: its next holder may be there already', async () => {
    const lock = aLock()
    mkdirSync(lock)
    writeFileSync(join(lock, 'other'), '') // So its place cannot be taken.
    leave(`${lock}.of-nobody`, {}) // A process that takes over a lock without a name meets this one.
    expect(await takeLock(lock)).toMatchObject({ left: { message: expect.stringContaining('has just been taken by another process') } })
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

describe('the socket of the lock', () => {
  const holders: ChildProcess[] = []
  afterEach(() => holders.splice(0).forEach((child) => child.kill('SIGKILL')))

  /** Another process holds the lock. With `change`, its file is rewritten as another container would see it. */
  const held = async (lock: string, change: Partial<Holder> = {}) => {
    const { child, line } = await racer(racerScript(lock))
    holders.push(child)
    child.stdin.write('go\n')
    expect(await line()).toBe('held')
    writeFileSync(join(lock, 'holder'), JSON.stringify({ ...holderOf(lock), ...change }))
    const kill = () => (child.kill('SIGKILL'), once(child, 'exit'))
    return { child, kill, socket: lockSocketName(holderOf(lock).token) }
  }
  const inContainer = { left: { _tag: 'Locked', message: expect.stringContaining('a process in another container') } }

  it.each([
    ['whose process id cannot be seen', { pid: gone }],
    ['that has the id of this process', { pid: process.pid, startedAt: '1' }],
    ['that has the id and the start of this process', { pid: process.pid, startedAt: ownHolder(first).startedAt, namespace: 'pid:[1]' }],
    ['whose container has a boot id of its own', { boot: 'another' }],
  ])('keeps the lock of a holder %s, until that is killed', async (_, change) => {
    const lock = aLock()
    const { kill } = await held(lock, change)
    expect(await takeLock(lock)).toMatchObject(inContainer)
    expect(namesBeside(lock)).toEqual(ownNames)
    await kill()
    expect(await takes(lock)).toBe(true)
    expect(namesBeside(lock)).toEqual(ownNames)
  })

  it('keeps the lock of a paused holder, also when no more callers can wait for it', async () => {
    const lock = aLock()
    const { child, socket } = await held(lock, { pid: gone })
    child.kill('SIGSTOP')
    for (let caller = 0; caller < 600; caller++) expect(await probe(dirname(lock), socket)).toBe('Listening')
    expect(await takeLock(lock)).toMatchObject(inContainer)
  })

  it('frees the lock of a killed holder whose id and start are those of a living process', async () => {
    const lock = aLock()
    const { pid, startedAt } = ownHolder(first)
    await (await held(lock, { pid, startedAt })).kill()
    expect(await takes(lock)).toBe(true)
  })

  it('works in a directory whose path is too long for the address of a socket', async () => {
    const lock = join(temporaryDirectory(), 'Bücher'.repeat(30), 'lock')
    mkdirSync(dirname(lock))
    await held(lock, { pid: gone })
    expect(await takeLock(lock)).toMatchObject(inContainer)
  })

  it('leaves the decision to the process id if it was deleted', async () => {
    const lock = aLock()
    const { socket } = await held(lock)
    rmSync(join(dirname(lock), socket))
    expect(await takeLock(lock)).toMatchObject({ left: { _tag: 'Locked' } })
  })

  it.each(['cp -a . "$0"', 'tar c . | tar x -C "$0"'])('does not keep the copy of `%s` locked', async (command) => {
    const [lock, copy] = [aLock(), aLock()]
    await held(lock)
    execFileSync('sh', ['-c', command, dirname(copy)], { cwd: dirname(lock), stdio: 'ignore' })
    expect(await takes(copy)).toBe(true)
    expect(namesBeside(copy)).toEqual(ownNames)
    expect(await takes(lock)).toBe(false)
  })

  describe('that refuses through another device', () => {
    const container = { pid: gone, namespace: 'pid:[1]' }
    /** Through a second mount, the socket refuses each connection. */
    const heldThrough = async (lock: string, change: Partial<Holder>) => {
      const holder = await held(lock, { device: '1', ...change })
      rmSync(join(dirname(lock), holder.socket))
      writeFileSync(join(dirname(lock), holder.socket), '')
      expect(await probe(dirname(lock), holder.socket)).toBe('Dead')
      return holder
    }

    it.each<[string, Partial<Holder>]>([
      ['in another container', container],
      ['whose mount has other inodes', { ...container, inode: '1' }],
      ['of 0.9.0, which names no device', { ...container, device: undefined as never }],
      ['in this container', {}],
    ])('keeps the lock of a holder %s', async (_, change) => {
      const lock = aLock()
      await heldThrough(lock, change)
      expect(await takeLock(lock)).toMatchObject({ left: { _tag: 'Locked' } })
    })

    it('frees the lock when the pulse has ended', async () => {
      const lock = aLock()
      await (await heldThrough(lock, container)).kill()
      expect(await takes(lock)).toBe(true)
    }, 15_000)

    it.each([container, { device: '1' }])('is not waited for if the holder is known to be dead: %j', async (change) => {
      const lock = aLock()
      await (await held(lock, change)).kill()
      expect(await Promise.race([takes(lock), pause(3_000, false, { ref: false })])).toBe(true)
    })
  })

  it('lies beside a lock that has only its file, as 0.7.0 needs it', async () => {
    const lock = aLock()
    await takes(lock)
    expect(readdirSync(lock)).toEqual(['holder'])
    expect(statSync(join(dirname(lock), lockSocketName(holderOf(lock).token))).mode & 0o777).toBe(0o600)
  })

  it.each([
    ['a file system without sockets', 'error'],
    ['a sandbox that listens without a file', 'listening'],
  ])('is left out on %s, where the process id decides', async (_, event) => {
    const listen = jest.spyOn(Server.prototype, 'listen').mockImplementation(function (this: Server) {
      process.nextTick(() => this.emit(event, Object.assign(new Error('not supported'), { code: 'EOPNOTSUPP' })))
      return this
    })
    const lock = aLock()
    try {
      expect([await takes(lock), await takes(lock), await taken[0]!.isHeld()]).toEqual([true, false, true])
    } finally {
      listen.mockRestore()
    }
    expect(namesBeside(lock)).toEqual(['lock'])
  })

  it('does not count when a directory must be empty', async () => {
    const lock = aLock()
    await (await held(lock)).kill()
    rmSync(lock, { recursive: true })
    await done(bootstrap(dirname(lock), { id: 'n1', clusterId: 'test', configuration }, hasty))
    await withDisk(dirname(lock), () => Promise.resolve())
    expect(readdirSync(dirname(lock)).filter((name) => name.startsWith('lock'))).toEqual([])
  })
})

describe('the pulse of the lock', () => {
  const elsewhere = { left: { _tag: 'Locked', message: expect.stringContaining('or on another machine') } }
  /** The lock of this process, as another kernel sees it. It has no socket. */
  const seenFromElsewhere = async (change: Partial<Holder>) => {
    const lock = aLock()
    const listen = jest.spyOn(Server.prototype, 'listen').mockImplementation(function (this: Server) {
      process.nextTick(() => this.emit('listening'))
      return this
    })
    await takes(lock)
    listen.mockRestore()
    writeFileSync(join(lock, 'holder'), JSON.stringify({ ...holderOf(lock), pid: gone, ...change }))
    return lock
  }
  /** True if the lock is taken before a watch could end. */
  const takesAtOnce = (lock: string) => Promise.race([takes(lock), pause(4_000, false, { ref: false })])

  it.each([
    ['on another machine', { boot: 'another' }],
    ['on a machine that names no boot', { boot: null, host: 'another' }],
    ['in another container, where there are no sockets', { namespace: 'pid:[1]' }],
  ])('keeps the lock of a holder %s', async (_, change) => {
    expect(await takeLock(await seenFromElsewhere(change))).toMatchObject(elsewhere)
  })

  it('is watched also by a process whose clock is an hour ahead', async () => {
    const lock = await seenFromElsewhere({ boot: 'another' })
    const now = jest.spyOn(Date, 'now').mockReturnValue(Date.now() + 3_600_000)
    expect(await takeLock(lock).finally(() => now.mockRestore())).toMatchObject(elsewhere)
  })

  it('is not watched for a dead holder of this kernel, or if it has ended long ago', async () => {
    const [near, far] = [aLock(), aLock()]
    leave(near, { pid: gone })
    leave(far, { boot: 'another' })
    expect(await takesAtOnce(near)).toBe(true)
    await pause(5_100)
    expect(await takesAtOnce(far)).toBe(true)
  })

  it.each([
    { turnMs: 900, turns: 9 },
    { turnMs: 1_100, turns: 5 },
  ])('goes on while each turn of the event loop takes $turnMs ms', async ({ turnMs, turns }) => {
    const lock = aLock()
    await takes(lock)
    const changes = new Set<number>()
    for (let turn = 0; turn < turns; turn++) {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, turnMs)
      // The thread pool has had the whole turn for the last pulse.
      changes.add(statSync(join(lock, 'holder')).ctimeMs)
      await new Promise(setImmediate)
    }
    expect(changes.size).toBeGreaterThan(3)
  })

  it('makes a holder that was paused look before it writes', async () => {
    const directory = await dataDirectory()
    const { open } = await opened(diskStorage(directory, { fileSystem: hasty }))
    const { size } = statSync(segmentFile(directory, 1))
    writeFileSync(join(directory, 'lock', 'holder'), JSON.stringify(ownHolder(first)))
    const now = jest.spyOn(Date, 'now').mockReturnValue(Date.now() + 6_000)
    const writing$ = open.write([persist(1, { firstIndex: logIndex(1), hardState: { currentTerm: term(5), votedFor: null } })])
    now.mockRestore()
    expect(await errorOf(writing$)).toMatchObject({ message: expect.stringContaining('taken over while the server ran') })
    expect(statSync(segmentFile(directory, 1)).size).toBe(size)
  })

  it.each([
    ['no socket', false],
    ['a socket', true],
  ])('is not needed by a service that may open no Unix socket, after the kill of a holder with %s', async (_, hadSocket) => {
    const lock = aLock()
    leave(lock, { pid: gone })
    const inode = statSync(lock, { bigint: true }).ino.toString()
    if (hadSocket) writeFileSync(join(lock, 'holder'), JSON.stringify({ ...holderOf(lock), inode }))
    const connect = jest.spyOn(Socket.prototype, 'connect').mockImplementation(function (this: Socket) {
      process.nextTick(() => this.emit('error', Object.assign(new Error('not supported'), { code: 'EAFNOSUPPORT' })))
      return this
    })
    expect(await takesAtOnce(lock).finally(() => connect.mockRestore())).toBe(true)
  })
})

/** A program that tries to take the lock on each `go`, and releases it on `leave`. */
const racerScript = (lock: string): string => {
  const directory = temporaryDirectory()
  const root = fileURLToPath(new URL('../../..', import.meta.url))
  const module = join(directory, 'lock.cjs')
  execFileSync(join(root, 'node_modules/.bin/esbuild'), [
    join(root, 'streams/storage/disk/lock.ts'),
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
    require('node:readline').createInterface({ input: process.stdin }).on('line', async (line) => {
      if (line === 'go') {
        taken = await takeLock(${JSON.stringify(lock)})
        console.log(taken._tag === 'Right' ? 'held' : 'locked')
      } else {
        if (taken._tag === 'Right') taken.right.release()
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

  it('is unlocked if its opening is given up while it takes the lock', async () => {
    const directory = await dataDirectory()
    const opening = diskStorage(directory, { fileSystem: hasty }).open().subscribe()
    while (!existsSync(join(directory, 'lock'))) await new Promise(setImmediate)
    opening.unsubscribe()
    await withDisk(directory, () => Promise.resolve())
    expect(readdirSync(directory).filter((name) => name.startsWith('lock'))).toEqual([])
  })

  it('that another process has open gets no new group', async () => {
    const directory = await dataDirectory()
    leave(join(directory, 'lock'), { pid: process.ppid, startedAt: null })
    expect(await errorOf(diskStorage(directory).group(7, ['n1']).open())).toMatchObject({ _tag: 'Locked' })
    expect(readdirSync(directory)).not.toContain('groups')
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
