import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { cp, mkdtemp, readdir, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Etcd3 } from 'etcd3'
import { freePortBase, killAll, run, start } from './processes.js'

let cwd: string
let base: number
beforeEach(async () => {
  cwd = await mkdtemp(join(tmpdir(), 'rxraft-etcd-'))
  base = await freePortBase()
})
afterEach(async () => {
  await killAll()
  await rm(cwd, { recursive: true })
})

const peers = (): string => `n1=127.0.0.1:${base + 101}/${base + 1}`
const serve = (...more: ReadonlyArray<string>): ReadonlyArray<string> => [
  'serve',
  '--id',
  'n1',
  '--peers',
  peers(),
  '--data',
  'n1',
  ...more,
]

it('`start` serves clients of etcd, and tells them where each server does', async () => {
  const servers = start(['start', '--port-base', String(base)], { cwd })
  await servers.says(new RegExp(`; clients of etcd at ports ${base + 201} to ${base + 203}$`))
  await servers.says(/ won term /)
  const client = new Etcd3({ hosts: `127.0.0.1:${base + 202}` })
  await client.put('greeting').value('hello')
  const { members } = await client.cluster.memberList({})
  client.close()
  expect(members.map(({ name, clientURLs }) => [name, ...clientURLs])).toEqual(
    [1, 2, 3].map((n) => [`n${n}`, `http://127.0.0.1:${base + 200 + n}`]),
  )
  expect(await run(['get', 'greeting', '--port-base', String(base)], { cwd })).toMatchObject({ code: 0, stdout: 'hello' })
  expect((await servers.kill('SIGTERM')).code).toBe(0)
})

it('the users of `serve --users` count for clients of etcd too', async () => {
  const token = 'a-long-random-text'
  await writeFile(join(cwd, 'users.json'), JSON.stringify({ ada: { token, may: ['read', 'write'] } }))
  expect(await run(['init', '--id', 'n1', '--peers', peers(), '--data', 'n1'], { cwd })).toMatchObject({ code: 0 })
  const server = start(serve('--etcd-port', String(base + 201), '--users', 'users.json'), { cwd })
  await server.says(/ won term /)
  const hosts = `127.0.0.1:${base + 201}`
  const [ada, stranger] = [new Etcd3({ hosts, auth: { username: 'ada', password: token } }), new Etcd3({ hosts })]
  await ada.put('greeting').value('hello')
  expect(await ada.get('greeting').string()).toBe('hello')
  await expect(stranger.get('greeting').string()).rejects.toThrow('etcdserver: user name is empty')
  for (const client of [ada, stranger]) client.close()
})

it('the least quota has room for a small store', async () => {
  expect(await run(['init', '--id', 'n1', '--peers', peers(), '--data', 'n1'], { cwd })).toMatchObject({ code: 0 })
  const server = start(serve('--etcd-port', String(base + 201), '--quota-bytes', '1000000'), { cwd })
  await server.says(/ won term /)
  const client = new Etcd3({ hosts: `127.0.0.1:${base + 201}` })
  expect(await client.put('greeting').value('hello')).toMatchObject({ header: {} })
  client.close()
  // An alarm counts no file more than twice, so none can follow.
  const files = await readdir(join(cwd, 'n1'), { recursive: true })
  const stats = await Promise.all(files.map((file) => stat(join(cwd, 'n1', file)).catch(() => ({ size: 0 }))))
  expect(stats.reduce((sum, { size }) => sum + size, 0)).toBeLessThan(500_000)
})

it('`serve --etcd-port` says what to install if a package is missing; `start` does so too, and serves', async () => {
  for (const part of ['bin', 'dist/cli', 'package.json']) await cp(part, join(cwd, 'alone', part), { recursive: true })
  const program = join(cwd, 'alone/bin/rxraft.js')
  const refused = await start(serve('--etcd-port', String(base + 201)), { cwd, program }).exited
  expect(refused).toMatchObject({ code: 1, stderr: expect.stringMatching(/: npm install @bufbuild\/protobuf\n$/) })
  const servers = start(['start', '--port-base', String(base)], { cwd, program })
  await servers.says(/; to serve clients of etcd: npm install @bufbuild\/protobuf$/)
  await servers.says(/ won term /)
})
