import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { clockCount } from '../../src/raft/clockCount.js'
import { freePortBase, killAll, patient, run, type Running, start } from './processes.js'
import { agree, until } from './servers.js'

const ids = [1, 2, 3]

let cwd: string
beforeEach(async () => {
  cwd = await mkdtemp(join(tmpdir(), 'rxraft-backup-'))
})
afterEach(async () => {
  await killAll()
  await rm(cwd, { recursive: true })
})

interface Told {
  readonly cluster: string
  readonly keys: number
  readonly revision: number
}

it('a backup is taken while clients write; a new cluster begins with it, and keeps a file of lines too', async () => {
  const base = await freePortBase()
  const urls = ids.map((n) => `http://127.0.0.1:${base + n}`)
  const peers = ids.map((n) => `n${n}=127.0.0.1:${base + 100 + n}/${base + n}`).join()
  const rxraft = async (code: number, ...args: ReadonlyArray<string>) => {
    const ran = await run(args, { cwd })
    expect([ran.code, ran.stderr]).toEqual([code, expect.any(String)])
    return ran
  }
  const told = async (...args: ReadonlyArray<string>): Promise<Told> =>
    JSON.parse((await rxraft(0, ...args, '--json')).stdout.trimEnd().split('\n').at(-1)!) as Told
  const serve = (data: string): ReadonlyArray<Running> =>
    ids.map((n) => start(['serve', '--id', `n${n}`, '--peers', peers, '--data', join(data, `n${n}`)], { cwd, env: patient }))

  for (const n of ids) await rxraft(0, 'init', '--id', `n${n}`, '--peers', peers, '--data', `old/n${n}`)
  const old = serve('old')
  await until(urls, agree)
  const load = start(['load', '-', '--peers', peers], { cwd })
  load.child.stdin!.on('error', () => undefined) // It is killed before it has read everything.
  load.child.stdin!.end(Array.from({ length: 100_000 }, (_, i) => `word-${i}\n`).join(''))
  await until([urls[0]!], ([status]) => status!.keys > 100)
  const backup = await told('backup', 'monday', '--peers', peers)
  expect(backup.keys).toBeGreaterThan(100)
  expect(await told('verify', 'monday')).toMatchObject({ keys: backup.keys, revision: backup.revision })
  await Promise.all([...old, load].map((one) => one.kill('SIGKILL')))

  // No server answers now. The older backup stays.
  await rxraft(5, 'backup', 'monday', '--peers', peers)
  const bytes = await readFile(join(cwd, 'monday'))
  await writeFile(
    join(cwd, 'damaged'),
    bytes.map((byte, i) => (i === 1_000 ? byte ^ 1 : byte)),
  )
  for (const args of [['verify'], ['restore', '--id', 'n1', '--peers', peers, '--data', 'new/n1']])
    expect((await rxraft(1, ...args, 'damaged')).stderr).toContain('damaged is damaged: ')

  const began = Date.now() - 1_000
  const clusters = []
  for (const n of ids)
    clusters.push((await told('restore', 'monday', '--id', `n${n}`, '--peers', peers, '--data', `new/n${n}`, '--cluster', 'shop')).cluster)
  expect(clusters).toEqual(Array.from(ids, () => expect.stringMatching(/^shop-[0-9a-f]{8}$/)))
  expect(new Set(clusters).size).toBe(1)
  // Servers that begin with something else belong to another cluster.
  const alone = peers.split(',')[0]!
  clusters.push((await told('restore', 'monday', '--id', 'n1', '--peers', alone, '--data', 'alone', '--cluster', 'shop')).cluster)
  expect(new Set(clusters).size).toBe(2)
  // The command that it prints works beside a configuration that names the old cluster.
  const text = await rxraft(0, 'restore', 'monday', '--id', 'n1', '--peers', alone, '--data', 'again', '--cluster', 'shop')
  expect(text.stdout).toContain(`rxraft serve --id n1 --cluster ${clusters.at(-1)!} `)
  const restored = serve('new')
  const [status] = await until(urls, (all) => agree(all) && all.every(({ keys }) => keys === backup.keys))
  expect([status!.revision % 64_000, status!.revision > clockCount(began)]).toEqual([0, true])

  const { stdout: lines } = await rxraft(0, 'export', 'word-1', '--peers', peers)
  await writeFile(join(cwd, 'lines'), lines)
  await rxraft(0, 'del', 'word-1', '--peers', peers)
  expect(await told('import', 'lines', '--peers', peers)).toMatchObject({ keys: lines.trimEnd().split('\n').length })
  expect((await rxraft(0, 'export', 'word-1', '--peers', peers)).stdout).toBe(lines)
  await Promise.all(restored.map((one) => one.kill('SIGTERM')))
}, 240_000)

it('the token of a lock rises at each restore of one backup, and at each recovery of one directory', async () => {
  const base = await freePortBase()
  const peers = ids.map((n) => `n${n}=127.0.0.1:${base + 100 + n}/${base + n}`)
  const rxraft = async (...args: ReadonlyArray<string>): Promise<string> => {
    const { code, stdout, stderr } = await run([...args, '--peers', peers.join()], { cwd })
    expect([code, stderr]).toEqual([0, expect.any(String)])
    return stdout
  }
  const tokens: number[] = []
  /** The servers must come to one revision, although each was restored at its own time. */
  const lockAt = async (data: string, servers: ReadonlyArray<number>, ...then: ReadonlyArray<string>): Promise<void> => {
    const urls = servers.map((n) => `http://127.0.0.1:${base + n}`)
    const flags = (n: number) => ['--id', `n${n}`, '--data', `${data}/n${n}`, ...(n === 2 ? ['--state', 'disk'] : [])]
    const running = servers.map((n) => start(['serve', ...flags(n), '--peers', peers.join()], { cwd, env: patient }))
    await until(urls, agree)
    const env = { RXRAFT_PEERS: peers.join() }
    const { code, stdout, stderr } = await run(['lock', 'job', '--', 'printenv', 'RXRAFT_LOCK_TOKEN'], { cwd, env })
    expect({ code, stderr }).toEqual({ code: 0, stderr: '' })
    tokens.push(Number(stdout))
    await until(urls, (all) => all.every(({ revision }) => revision === tokens.at(-1)! + 1))
    if (then.length > 0) await rxraft(...then)
    await Promise.all(running.map((one) => one.kill('SIGKILL')))
  }

  for (const n of ids) await rxraft('init', '--id', `n${n}`, '--data', `old/n${n}`)
  await lockAt('old', ids, 'backup', 'monday')
  for (const name of ['first', 'second']) {
    // The last machine restores in a later second than the others.
    for (const n of ids) {
      if (n === 3) await setTimeout(1_000)
      await rxraft('restore', 'monday', '--id', `n${n}`, '--data', `${name}/n${n}`, '--cluster', name)
    }
    await lockAt(name, ids)
  }
  for (const name of ['third', 'fourth']) {
    await rxraft('recover', 'first/n1', `${name}/n1`)
    await lockAt(name, [1])
  }
  expect(tokens.slice(1).map((token, i) => token > tokens[i]!)).toEqual([true, true, true, true])
}, 240_000)

it('a store on the disk has the same keys after its backup is restored, and after another start', async () => {
  const base = await freePortBase()
  const url = `http://127.0.0.1:${base + 1}`
  const at = ['--peers', `n1=127.0.0.1:${base + 101}/${base + 1}`]
  const rxraft = async (...args: ReadonlyArray<string>): Promise<string> => {
    const { code, stdout, stderr } = await run([...args, ...at], { cwd })
    expect([code, stderr]).toEqual([0, expect.any(String)])
    return stdout
  }
  const serve = async (data: string): Promise<Running> => {
    const server = start(['serve', '--id', 'n1', '--data', data, '--state', 'disk', '--snapshot-entries', '20', ...at], { cwd })
    await until([url], agree)
    return server
  }
  await rxraft('init', '--id', 'n1', '--data', 'old')
  const old = await serve('old')
  for (const size of [0, 1, 5_000]) {
    const lines = Array.from({ length: 100 }, (_, i) => JSON.stringify({ key: `key ${i % 70}`, value: `${i}`.padEnd(size, 'x') }))
    await writeFile(join(cwd, 'lines'), `${lines.join('\n')}\n`)
    await rxraft('import', 'lines')
    await rxraft('del', 'key 3')
  }
  // The log has only the end: the backup comes from the database.
  await until([url], ([status]) => status!.snapshotIndex > 0)
  const keys = await rxraft('export')
  expect(keys.trimEnd().split('\n')).toHaveLength(69)
  await rxraft('backup', 'monday')
  await old.kill('SIGTERM')

  await rxraft('restore', 'monday', '--id', 'n1', '--data', 'new')
  for (const signal of ['SIGKILL', 'SIGTERM'] as const) {
    const restored = await serve('new')
    expect(await rxraft('export')).toBe(keys)
    await restored.kill(signal)
  }
}, 60_000)
