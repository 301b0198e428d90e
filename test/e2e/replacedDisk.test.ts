import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePortBase, killAll, patient, run, type Running, start } from './processes.js'
import { agree, until } from './servers.js'

/* A server loses its disk, and its operator knows nothing but what the messages say. */

const ids = ['n1', 'n2', 'n3'] as const
type Id = (typeof ids)[number]

let cwd: string
let base: number
beforeEach(async () => {
  cwd = await mkdtemp(join(tmpdir(), 'rxraft-disk-'))
  base = await freePortBase()
})
afterEach(async () => {
  await killAll()
  await rm(cwd, { recursive: true })
})

const urlOf = (id: Id): string => `http://127.0.0.1:${base + Number(id.slice(1))}`
const peers = (): string => ids.map((id, i) => `${id}=127.0.0.1:${base + 101 + i}/${base + 1 + i}`).join()
const server = (id: Id): ReadonlyArray<string> => ['--id', id, '--peers', peers(), '--data', id]
const serve = (id: Id): Running => start(['serve', ...server(id)], { cwd, env: patient })
const ask = (...args: ReadonlyArray<string>) => run([...args, '--peers', peers(), '--timeout-ms', '20000'], { cwd })

/** The commands that a message gives, without their first word. */
const commandsIn = (message: string): ReadonlyArray<string> => [...message.matchAll(/`rxraft ([^`]+)`/g)].map(([, command]) => command!)

it('a server without its disk says how it gets a new one, and then its vote and its acknowledgement count', async () => {
  for (const id of ids) expect(await run(['init', ...server(id)], { cwd })).toMatchObject({ code: 0 })
  const [n1, n2] = ids.map(serve) as [Running, Running]
  await until(ids.map(urlOf), agree)
  expect(await ask('put', 'before', '1')).toMatchObject({ code: 0 })
  await n2.kill('SIGKILL')
  await rm(join(cwd, 'n2'), { recursive: true })

  const refused = await serve('n2').exited
  expect([refused.code, commandsIn(refused.stderr)]).toEqual([1, ['init', 'init --join', 'member readmit NAME']])
  const joining = ['init', '--join', '--id', 'n2', '--data', 'n2']
  expect((await run(joining, { cwd })).stderr).toContain('`clusterId` in identity.json')
  const { clusterId } = JSON.parse(await readFile(join(cwd, 'n1', 'identity.json'), 'utf8')) as { readonly clusterId: string }
  expect(await run([...joining, '--cluster', clusterId], { cwd })).toMatchObject({ code: 0 })

  const [command] = commandsIn(await serve('n2').says(/n1 knows n2 with another data directory/))
  expect(command).toBe('member readmit n2')
  expect(await ask(...command!.split(' '))).toMatchObject({ code: 0, stdout: expect.stringMatching(/caught up: n2\ncommitted\n/) })

  await n1.kill('SIGKILL')
  expect(await ask('put', 'after', '2')).toMatchObject({ code: 0 })
  expect(await ask('get', 'before')).toMatchObject({ code: 0, stdout: '1' })
}, 60_000)
