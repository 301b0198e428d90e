import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { cp, mkdtemp, readdir, rm, truncate } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { clockCount } from '../../src/raft/clockCount.js'
import { freePortBase, killAll, patient, run, type Running, start } from './processes.js'
import { agree, storeIn, until } from './servers.js'

const ids = ['n1', 'n2', 'n3'] as const

let cwd: string
beforeEach(async () => {
  cwd = await mkdtemp(join(tmpdir(), 'rxraft-recover-'))
})
afterEach(async () => {
  await killAll()
  await rm(cwd, { recursive: true })
})

interface Told {
  readonly cluster: string
  readonly lastIndex: number
}

/** What a command says with `--json`. */
const toldBy = ({ stdout }: { readonly stdout: string }): Told => JSON.parse(stdout.trimEnd().split('\n').at(-1)!) as Told

it('one of three servers is left after writes: its cluster goes on under a new name, and grows to three again', async () => {
  const began = Date.now()
  const base = await freePortBase()
  const url = (n: number): string => `http://127.0.0.1:${base + n}`
  const place = (n: number): string => `n${n}=127.0.0.1:${base + 100 + n}/${base + n}`
  const peers = [1, 2, 3].map(place).join()
  const rxraft = async (code: number, ...args: ReadonlyArray<string>) => {
    const ran = await run(args, { cwd })
    expect(ran).toMatchObject({ code })
    return ran
  }
  const serve = (n: number, data: string, list = place(n)): Running =>
    start(['serve', '--id', `n${n}`, '--peers', list, '--data', join(data, `n${n}`), '--snapshot-entries', '100'], { cwd, env: patient })

  for (const id of ids) await rxraft(0, 'init', '--id', id, '--peers', peers, '--cluster', 'shop', '--data', join('old', id))
  const old = [1, 2, 3].map((n) => serve(n, 'old', peers))
  await until([1, 2, 3].map(url), agree)
  const load = start(['load', '-', '--peers', peers], { cwd })
  load.child.stdin!.on('error', () => undefined) // it is killed before it has read all
  load.child.stdin!.end(Array.from({ length: 100_000 }, (_, i) => `word-${i}\n`).join(''))
  await until([url(1)], ([status]) => status!.keys > 300)
  expect((await rxraft(1, 'recover', 'old/n1', 'new/n1')).stderr).toContain('is held by the process')
  await old[0]!.kill('SIGKILL')
  expect((await rxraft(1, 'recover', 'old/n1', 'new/n1')).stderr).toContain('n2 and n3 still answer')
  await Promise.all([...old.slice(1), load].map((one) => one.kill('SIGKILL')))

  // The machines of n2 and n3 are gone; n2 will be found again.
  await cp(join(cwd, 'old', 'n2'), join(cwd, 'found', 'n2'), { recursive: true, filter: (path) => !path.endsWith('.sock') })
  for (const id of ['n2', 'n3']) await rm(join(cwd, 'old', id), { recursive: true })
  const held = await storeIn(join(cwd, 'old', 'n1'))
  expect(held.keys.size).toBeGreaterThan(300)
  const { lastIndex } = toldBy(await rxraft(0, 'verify', 'old/n1', '--json'))
  expect((await rxraft(0, 'recover', 'old/n1', 'again/n1')).stdout).toMatch(/rxraft serve --id n1 --cluster shop-[0-9a-f]{8} /)
  const recovered = await rxraft(0, 'recover', 'old/n1', 'new/n1', '--json')
  const { cluster, ...told } = toldBy(recovered)
  expect(cluster).toMatch(/^shop-[0-9a-f]{8}$/)
  expect(told).toMatchObject({ id: 'n1', mayLackWritesOf: ['n2', 'n3'], former: { cluster: 'shop', lastIndex } })
  expect((await rxraft(1, 'recover', 'old/n1', 'new/n1')).stderr).toContain('new/n1 is not empty')

  const n1 = serve(1, 'new')
  await until([url(1)], (all) => agree(all) && all[0]!.keys === held.keys.size)
  const former = serve(2, 'found', peers)
  expect(await former.says(/refused n1/)).toContain('If your cluster was recovered under a new name, n2 needs a new data directory')
  expect(await n1.says(/refused /)).toContain(`n1 belongs to cluster "${cluster}" and n2 to cluster "shop"`)
  await former.kill('SIGKILL')

  const joined = await Promise.all(
    [2, 3].map(async (n) => {
      await rxraft(0, 'init', '--join', '--id', `n${n}`, '--cluster', cluster, '--data', join('new', `n${n}`))
      return serve(n, 'new')
    }),
  )
  await rxraft(0, 'member', 'add', place(2), place(3), '--endpoints', url(1))
  // Another history: no revision that a client of the old cluster may know comes again.
  const { stdout: written } = await rxraft(0, 'put', 'after', 'it', '--endpoints', url(1))
  const revision = Number(/^revision (\d+)\n$/.exec(written)?.[1])
  expect([revision > clockCount(began), revision < clockCount(Date.now())]).toEqual([true, true])
  await until([1, 2, 3].map(url), (all) => agree(all) && all.every(({ keys }) => keys === held.keys.size + 1))
  await Promise.all([n1, ...joined].map((one) => one.kill('SIGTERM')))
  for (const id of ids) {
    const { keys } = await storeIn(join(cwd, 'new', id))
    expect(keys.size).toBe(held.keys.size + 1)
    for (const [key, { value }] of held.keys.copy().entries()) expect(Buffer.compare(keys.get(key)!.value, value)).toBe(0)
  }
}, 240_000)

it('a store on the disk goes into the new cluster only if it is whole', async () => {
  const base = await freePortBase()
  const url = `http://127.0.0.1:${base + 1}`
  const at = ['--peers', `n1=127.0.0.1:${base + 101}/${base + 1}`]
  const rxraft = (...args: ReadonlyArray<string>) => run([...args, ...at], { cwd })
  const serve = (data: string, ...args: ReadonlyArray<string>) => start(['serve', '--id', 'n1', '--data', data, ...at, ...args], { cwd })
  expect(await rxraft('init', '--id', 'n1', '--data', 'old')).toMatchObject({ code: 0 })
  const old = serve('old', '--state', 'disk')
  await until([url], agree)
  expect(await rxraft('put', 'color', 'blue')).toMatchObject({ code: 0 })
  await old.kill('SIGTERM')
  await cp(join(cwd, 'old'), join(cwd, 'damaged'), { recursive: true })
  await truncate(join(cwd, 'damaged', 'state', '0000000001.state'), 12_288)

  const refused = { code: 1, stderr: expect.stringMatching(/is damaged: .* Nothing was done\. .*`rxraft repair damaged`/) as unknown }
  expect(await rxraft('recover', 'damaged', 'new')).toMatchObject(refused)
  expect(await readdir(cwd)).not.toContain('new')
  expect(await rxraft('repair', 'damaged')).toMatchObject({ code: 0 })
  for (const from of ['old', 'damaged']) {
    const made = `new-${from}`
    const { cluster } = toldBy(await rxraft('recover', from, made, '--json'))
    const server = serve(made, '--cluster', cluster)
    await until([url], agree)
    expect(await rxraft('get', 'color')).toMatchObject({ stdout: 'blue' })
    expect(await readdir(join(cwd, made, 'state'))).toContain('0000000001.state')
    await server.kill('SIGTERM')
  }
}, 60_000)
