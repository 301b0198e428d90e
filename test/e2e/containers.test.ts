import { afterEach, beforeEach, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { spawn } from 'node:child_process'
import { chmodSync, chownSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as pause } from 'node:timers/promises'
import { freePorts, killAll, run, Running } from './processes.js'

/* Two containers share the volume of a store with one replica. Each has its own process ids, mounts and network. */

const isRoot = process.getuid!() === 0
const namespaces = [...(isRoot ? [] : ['--map-root-user']), '--pid', '--net', '--fork', '--kill-child', '--mount-proc']

/** It prints the names that it finds, and then each name that it has written. */
const program = `
  import { openStore } from ${JSON.stringify(resolve('dist/esm/streams/node.js'))}
  import { slice } from ${JSON.stringify(resolve('dist/esm/streams/store.js'))}
  const text = { '~standard': { version: 1, vendor: 'test', validate: (value) => ({ value }) } }
  const names = slice({ name: 'names', initial: [], reducers: (reducer) => ({ added: reducer(text, (all, name) => void all.push(name)) }) })
  const [data, run] = process.argv.slice(1)
  const timeouts = { heartbeatMs: 10, electionTimeoutMs: { min: 30, max: 60 } }
  const store = await openStore({ id: 'n1', peers: 'local', data, slices: { names }, log: null, ...timeouts }).catch(({ message }) => {
    console.log('refused', message)
    process.exit()
  })
  process.on('SIGTERM', () => store.close().subscribe(() => process.exit()))
  console.log('found', JSON.stringify(await store.read((state) => state.names)))
  for (let i = 0; ; i++) {
    await store.dispatch(names.added(run + '/' + i)).result().then(() => console.log('wrote', run + '/' + i), () => new Promise(() => {}))
    await new Promise((resume) => setTimeout(resume, 5))
  }`

let root: string
beforeEach(() => void (root = mkdtempSync(join(tmpdir(), 'rxraft-containers-'))))
afterEach(async () => {
  await killAll()
  rmSync(root, { recursive: true, maxRetries: 5 })
})

const container = async (data: string, number: number, acknowledged: string[]) => {
  const child = spawn('unshare', [...namespaces, process.execPath, '--input-type=module', '-e', program, data, String(number)])
  const running = new Running(child)
  createInterface({ input: child.stdout }).on('line', (line) => line.startsWith('wrote ') && acknowledged.push(line.slice(6)))
  const answer = await running.says(/^(found|refused) /)
  const signal = (name: NodeJS.Signals) => process.kill(Number(readFileSync(`/proc/${child.pid}/task/${child.pid}/children`, 'utf8')), name)
  return { answer, signal, exited: running.exited }
}

/** `MOVES=500 SEED=$RANDOM` makes a longer and different run. */
const length = Number(process.env['MOVES'] ?? 20)
const moves = fc.array(fc.constantFrom('start', 'start', 'start', 'SIGSTOP', 'SIGCONT', 'SIGKILL', 'SIGTERM'), {
  minLength: length,
  maxLength: length,
})

it(
  'containers that start, pause and die in random order have one holder, and lose no write',
  async () => {
    const data = join(root, 'Bücher'.repeat(20))
    const acknowledged: string[] = []
    let runs = 0
    let holder: Awaited<ReturnType<typeof container>> | undefined

    /** Without a holder, two containers race for the lock. */
    const start = async () => {
      const before = [...acknowledged]
      const started = await Promise.all((holder ? [++runs] : [++runs, ++runs]).map((number) => container(data, number, acknowledged)))
      const opened = started.filter(({ answer }) => answer.startsWith('found'))
      expect(opened).toHaveLength(holder ? 0 : 1)
      for (const { answer } of started.filter((one) => !opened.includes(one)))
        expect(answer).toMatch(/another container|lock has just been taken/)
      if (holder) return
      holder = opened[0]!
      const found = new Set(JSON.parse(holder.answer.slice(6)) as string[])
      expect(before.filter((name) => !found.has(name))).toEqual([])
    }

    for (const move of [
      'start',
      'SIGSTOP',
      'start',
      ...(await fc.sample(moves, { numRuns: 1 }))[0]!,
      'SIGKILL',
      'start',
      'SIGTERM',
    ] as const) {
      if (move === 'start') await start()
      else holder?.signal(move)
      if (move === 'SIGTERM') holder?.signal('SIGCONT')
      if (move === 'SIGKILL' || move === 'SIGTERM') {
        await holder?.exited
        holder = undefined
      }
      await pause(50) // The holder writes meanwhile.
    }
    expect(acknowledged.length).toBeGreaterThan(20)
    expect(readdirSync(data).filter((name) => name.startsWith('lock'))).toEqual([])
  },
  length * 5_000,
)

it('a command whose server fails leaves no socket behind', async () => {
  const data = join(root, 'data')
  const store = await container(data, 1, [])
  store.signal('SIGTERM')
  await store.exited
  const [peer, http] = await freePorts(2)
  const { stderr } = await run(['serve', '--id', 'n1', '--data', data, '--peers', `n1=127.0.0.1:${peer}/${http}`], { cwd: root })
  expect(stderr).toContain('holds the data of a store')
  expect(readdirSync(data).filter((name) => name.startsWith('lock'))).toEqual([])
})

it('the lock of another user is named as that', async () => {
  const data = join(root, 'data')
  mkdirSync(join(data, 'lock'), { recursive: true })
  writeFileSync(join(data, 'lock/holder'), '{}', { mode: 0 })
  chmodSync(root, 0o755)
  // Root may read everything, so it gives up its rights after the imports.
  if (isRoot) chownSync(data, 54_321, 54_321)
  const asUser = program.replace('const [data', `if (process.getuid() === 0) process.setuid(54321)\n const [data`)
  const running = new Running(spawn(process.execPath, ['--input-type=module', '-e', asUser, data]))
  expect(await running.says(/^(found|refused) /)).toContain('lock is owned by another user')
})
