import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { lstat, mkdtemp, readdir, readFile, rm, symlink, truncate, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePortBase, killAll, patient, run, start } from './processes.js'
import { agree, until } from './servers.js'

const ids = ['n1', 'n2', 'n3'] as const
type Id = (typeof ids)[number]

let cwd: string
beforeEach(async () => {
  cwd = await mkdtemp(join(tmpdir(), 'rxraft-repair-'))
})
afterEach(async () => {
  await killAll()
  await rm(cwd, { recursive: true })
})

/** Changes a bit of a file. */
const damage = async (path: string, at: number): Promise<void> =>
  writeFile(
    join(cwd, path),
    (await readFile(join(cwd, path))).map((byte, i) => (i === at ? byte ^ 1 : byte)),
  )

it('a damaged server comes back by one command, and no write is lost that only an absent server has too', async () => {
  const base = await freePortBase()
  const peers = ids.map((id, i) => `${id}=127.0.0.1:${base + 101 + i}/${base + 1 + i}`).join()
  const urlOf = (id: Id): string => `http://127.0.0.1:${base + Number(id.slice(1))}`
  const serve = (id: Id) => start(['serve', '--id', id, '--peers', peers, '--data', id], { cwd, env: patient })
  const rxraft = (...args: ReadonlyArray<string>) => run([...args, '--peers', peers], { cwd })

  for (const id of ids) expect(await rxraft('init', '--id', id, '--data', id)).toMatchObject({ code: 0 })
  const [n1, ...others] = ids.map(serve)
  await until(ids.map(urlOf), agree)
  await n1!.kill('SIGKILL')
  expect(await rxraft('put', 'color', 'blue')).toMatchObject({ code: 0 })
  await Promise.all(others.map((one) => one.kill('SIGKILL')))

  // One of the two identity files of n1 is damaged, then both: it loses nothing.
  await damage('n1/identity.json', 60)
  expect(await run(['verify', 'n1'], { cwd })).toMatchObject({ code: 0, stdout: expect.stringContaining('n1/identity.json was damaged') })
  await damage('n1/identity', 60)
  expect(await rxraft('repair', 'n1')).toMatchObject({ code: 0, stdout: expect.stringContaining('n1/identity was damaged') })
  await damage('n1/identity.json', 60)
  await damage('n1/identity', 60)
  expect((await serve('n1').exited).stderr).toContain('is damaged')
  expect(await rxraft('repair', 'n1')).toMatchObject({ code: 0, stdout: expect.stringContaining('n1 has lost nothing') })
  expect(await rxraft('repair', 'n1')).toMatchObject({ code: 0, stdout: expect.stringContaining('nothing to repair') })

  // n2 is down, and n3 has lost its log. The write is on the disk of n2 alone, and n1 and n3 must not go on without it.
  const second = serve('n1')
  await damage('n3/0000000001.log', 40)
  await symlink('n3', join(cwd, 'link'))
  const refused = await rxraft('repair', 'link', '--timeout-ms', '3000')
  expect((await lstat(join(cwd, 'link'))).isSymbolicLink()).toBe(true)
  expect(refused.code).not.toBe(0)
  expect(refused.stdout).toContain('n3 is empty now')
  const third = serve('n3')
  expect((await rxraft('put', 'color', 'red', '--timeout-ms', '10000')).code).not.toBe(0)

  const fourth = serve('n2')
  await until(
    ['n1', 'n2'].map((id) => urlOf(id as Id)),
    agree,
  )
  expect(await rxraft('member', 'readmit', 'n3')).toMatchObject({ code: 0 })
  expect(await rxraft('get', 'color')).toMatchObject({ code: 0, stdout: 'blue' })

  // A majority serves: the command waits until the server has everything.
  await third.kill('SIGKILL')
  await damage('n3/0000000001.log', 40)
  const repairing = start(['repair', 'n3', '--peers', peers], { cwd })
  await repairing.says(/n3 is empty now/)
  const fifth = serve('n3')
  expect(await repairing.exited).toMatchObject({ code: 0, stdout: expect.stringMatching(/caught up: n3\ncommitted\n/) })
  await fourth.kill('SIGKILL')
  expect(await rxraft('get', 'color')).toMatchObject({ code: 0, stdout: 'blue' })
  await Promise.all([second, fifth].map((one) => one.kill('SIGTERM')))
}, 240_000)

it('a server whose store on the disk is damaged makes it again from its log', async () => {
  const base = await freePortBase()
  const at = ['--peers', `n1=127.0.0.1:${base + 101}/${base + 1}`]
  const serve = (...args: ReadonlyArray<string>) => start(['serve', '--id', 'n1', '--data', 'n1', ...at, ...args], { cwd })
  expect(await run(['init', '--id', 'n1', '--data', 'n1', ...at], { cwd })).toMatchObject({ code: 0 })
  const first = serve('--state', 'disk')
  await until([`http://127.0.0.1:${base + 1}`], agree)
  expect(await run(['put', 'color', 'blue', ...at], { cwd })).toMatchObject({ code: 0 })
  await first.kill('SIGKILL')
  await truncate(join(cwd, 'n1/state/0000000001.state'), 12_288)
  expect((await serve().exited).stderr).toContain('n1/state is damaged')
  expect(await run(['verify', 'n1'], { cwd })).toMatchObject({ code: 1, stderr: expect.stringContaining('rxraft repair') })
  expect(await run(['repair', 'n1'], { cwd })).toMatchObject({ code: 0, stdout: expect.stringContaining('Nothing is lost') })
  serve()
  await until([`http://127.0.0.1:${base + 1}`], agree)
  expect(await run(['get', 'color', ...at], { cwd })).toMatchObject({ stdout: 'blue' })
  expect((await readdir(join(cwd, 'n1/state'))).length).toBeGreaterThan(0)
}, 60_000)
