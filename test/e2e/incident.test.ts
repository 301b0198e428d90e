import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { either } from 'fp-ts'
import { existsSync } from 'node:fs'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fromNdjson } from '../../streams/testing/trace/line.js'
import { repeated } from '../../streams/testing/trace/recording.js'
import { freePortBase, killAll, run, start } from './processes.js'

let cwd: string
let env: Readonly<Record<string, string>>
beforeEach(async () => {
  cwd = await mkdtemp(join(tmpdir(), 'rxraft-incident-'))
  const base = await freePortBase()
  env = { RXRAFT_PEERS: [1, 2, 3].map((n) => `n${n}=127.0.0.1:${base + n}/${base + 100 + n}`).join() }
})
afterEach(async () => {
  await killAll()
  await rm(cwd, { recursive: true })
})

const rxraft = (...args: ReadonlyArray<string>) => run(args, { cwd, env })

/** What a file says when its steps are repeated here. */
const repeatedFrom = async (file: string): Promise<string | null> => {
  const lines = fromNdjson(await readFile(join(cwd, file), 'utf8'))
  return either.isRight(lines) ? repeated(lines.right) : lines.left.why
}
const same = /^All [\d,]+ steps were repeated here, with the same results \(hash [0-9a-f]{16}\)\.$/

it('a leader is killed, and `rxraft incident` says so from the directories that are left', async () => {
  for (const id of ['n1', 'n2', 'n3']) await rxraft('init', '--id', id)
  const servers = new Map(
    ['n1', 'n2', 'n3'].map((id) => [id, start(['serve', '--id', id, '--election-timeout-ms', '1000-2000'], { cwd, env })]),
  )
  expect((await rxraft('put', 'greeting', 'hello')).code).toBe(0)
  const { leader } = JSON.parse((await rxraft('status', '--json')).stdout.trim().split('\n').at(-1)!) as { readonly leader: string }
  await servers.get(leader)!.kill('SIGKILL')
  expect((await rxraft('put', 'greeting', 'again')).code).toBe(0)

  const asked = await rxraft('incident', '--out', 'asked.ndjson')
  expect(asked.stdout).toMatch(/leads in term \d+/)
  for (const id of ['n1', 'n2', 'n3']) if (id !== leader) await servers.get(id)!.kill('SIGTERM')
  const { code, stdout } = await rxraft('incident', 'data/n1', 'data/n2', 'data/n3', '--out', 'incident.ndjson', '--check')
  expect(code).toBe(0)
  expect(stdout).toContain(`had heard nothing of ${leader}`)
  expect(stdout).toContain('and saw that its process had ended')
  expect(stdout).toMatch(new RegExp(`${leader} made its last step at .*: it was killed, or its machine stopped\\.`))
  expect(stdout).toContain('No property of Raft is broken in them.')

  await rxraft('incident', 'data/n1', 'data/n2', 'data/n3', '--out', 'short.ndjson', '--span-ms', '20')
  const linesIn = async (file: string) => (await readFile(join(cwd, file), 'utf8')).split('\n').length
  expect(await linesIn('short.ndjson')).toBeLessThan(await linesIn('incident.ndjson'))

  const long = await rxraft('incident', 'data/n1', '--at', '2020-01-01T03:12:04Z', '--out', 'none.ndjson')
  expect(long).toMatchObject({ code: 1, stderr: expect.stringContaining('No server recorded steps from 2020-01-01T03:1') })
  expect(existsSync(join(cwd, 'none.ndjson'))).toBe(false)

  expect(await repeatedFrom('incident.ndjson')).toMatch(same)
  expect(await readFile(join(cwd, 'incident.ndjson'), 'utf8')).not.toContain(Buffer.from('again').toString('hex'))
}, 120_000)

it('`init` keeps the file of settings in its advice, and `incident` names the right that a user lacks', async () => {
  const token = 'a-long-random-text'
  env = { RXRAFT_PEERS: env['RXRAFT_PEERS']!.split(',')[0]! }
  await writeFile(join(cwd, 'users.json'), JSON.stringify({ ada: { token, may: ['read'] } }), { mode: 0o600 })
  await writeFile(join(cwd, 'n1.json'), JSON.stringify({ id: 'n1', users: 'users.json' }))
  expect((await rxraft('init', '--config', 'n1.json')).stdout).toContain('Now: rxraft serve --config n1.json')
  await start(['serve', '--config', 'n1.json', '--log', 'text'], { cwd, env }).says(/lead/)
  expect((await rxraft('get', '--prefix', 'a', '--token', token)).code).toBe(0)
  expect((await rxraft('incident', '--token', token)).stderr).toContain('--token with the right to operate')
}, 60_000)

it('the story has all groups of a sharded store, and the file has the one with the incident', async () => {
  const ids = ['n1', 'n2', 'n3']
  for (const id of ids) await rxraft('init', '--id', id)
  const flags = ['--shards', '/users/', '--election-timeout-ms', '1000-2000', '--log', 'text']
  const servers = new Map(ids.map((id) => [id, start(['serve', '--id', id, ...flags], { cwd, env })]))
  await Promise.any([...servers.values()].map((server) => server.says(/group 2: serves its keys/)))
  expect((await rxraft('put', '/users/ada', 'hello')).code).toBe(0)
  const { stdout: status } = await rxraft('status', '--group', '2', '--json')
  const { leader } = JSON.parse(status.trim().split('\n').at(-1)!) as { readonly leader: string }
  await servers.get(leader)!.kill('SIGKILL')
  expect((await rxraft('put', '/users/ada', 'again')).code).toBe(0)
  for (const id of ids) if (id !== leader) await servers.get(id)!.kill('SIGTERM')

  const directories = ids.map((id) => `data/${id}`)
  const all = await rxraft('incident', ...directories, '--check')
  // The groups elect their first leaders in any order.
  expect(all).toMatchObject({ code: 0, stdout: expect.stringMatching(/ in group 0[ :]/) })
  expect(all.stdout).toContain(' in group 1 (the map)')
  expect(all.stdout).toMatch(
    new RegExp(`(in group 2: it had heard nothing of|2.* hear nothing of their leader) ${leader}.* it was killed, or its machine stopped`),
  )
  expect(all.stdout).toContain('No property of Raft is broken in any group.')
  const one = await rxraft('incident', ...directories, '--group', '2', '--out', 'users.ndjson')
  expect(one.stdout).not.toContain('in group')
  expect(await repeatedFrom('users.ndjson')).toMatch(same)
  expect((await rxraft('incident', ...directories, '--group', '7')).stderr).toContain('There are no steps of this group, but of 0, 1, 2.')
}, 120_000)
