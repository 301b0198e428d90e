import { afterEach, expect, it } from '@jest/globals'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePortBase, killAll, run, type Running, start } from './processes.js'

afterEach(killAll)

const keys = { a: '1', '/events/x': '2', '/users/ada': '3', '/users/a/b': '4' }

it('one file has all groups of a sharded store, which goes on with fewer machines', async () => {
  const cwd = await mkdtemp(join(tmpdir(), 'rxraft-backup-'))
  const base = await freePortBase(5)
  const rxraft = async (...args: ReadonlyArray<string>): Promise<string> => {
    const { code, stdout, stderr } = await run(args, { cwd, env: { RXRAFT_PORT_BASE: String(base) } })
    expect([code, stderr]).toEqual([0, ''])
    return stdout
  }
  const machines = (...flags: ReadonlyArray<string>): Running =>
    start(['start', '--port-base', String(base), '--log', 'text', ...flags], { cwd })

  const first = machines('--servers', '5', '--shards', '/users/,/users/a/,/events/')
  await Promise.all([2, 3, 4].map((group) => first.says(new RegExp(`group ${group}: serves its keys`))))
  for (const [key, value] of Object.entries(keys)) await rxraft('put', key, value)
  const body = JSON.stringify({ type: 'addUser', name: 'ann', password: 'secret' })
  expect((await fetch(`http://127.0.0.1:${base + 1}/v1/auth`, { method: 'POST', body })).status).toBe(200)
  const { groups, ...backup } = JSON.parse(await rxraft('backup', 'monday', '--json')) as { groups: ReadonlyArray<{ revision: number }> }
  expect(backup).toMatchObject({ file: 'monday', keys: 4 })
  expect(groups).toMatchObject(
    ['', '/users/', '/events/', '/users/a/'].map((prefix, i) => ({ group: i === 0 ? 0 : i + 1, prefix, keys: 1 })),
  )
  expect(JSON.parse(await rxraft('verify', 'monday', '--json'))).toMatchObject({ keys: 4, groups })
  // A store without shards can begin with the backup of one group.
  await rxraft('backup', 'users', '--group', '2')
  await first.kill('SIGKILL')

  const ids = [1, 2, 3]
  const peers = ids.map((n) => `n${n}=127.0.0.1:${base + 100 + n}/${base + n}`).join()
  for (const n of ids) await rxraft('restore', 'monday', '--id', `n${n}`, '--peers', peers, '--data', `drill/n${n}`)
  const drill = machines('--data', 'drill')
  for (const [key, value] of Object.entries(keys)) expect(await rxraft('get', key)).toBe(value)
  for (const key of Object.keys(keys)) await rxraft('put', `${key}/new`, 'new')
  expect(await rxraft('shards')).toMatch(/^GROUP {2}KEYS +n1 +n2 +n3\n0 .*\n2 +\/users\/ .*\n3 +\/events\/ .*\n4 +\/users\/a\/ .*\n$/)
  expect(JSON.parse(await rxraft('backup', 'tuesday', '--json'))).toMatchObject({
    groups: groups.map(({ revision }) => ({ keys: 2, revision: revision + 1_000_000_001 })),
  })
  expect(await rxraft('user', 'list')).toBe('ann\n')
  await drill.kill('SIGKILL')

  await rxraft('restore', 'users', '--id', 'n1', '--peers', peers.split(',')[0]!, '--data', 'alone/n1')
  const alone = machines('--data', 'alone')
  await rxraft('put', 'anything', '1')
  expect(await rxraft('get', '/users/ada')).toBe('3')
  await alone.kill('SIGKILL')
  await rm(cwd, { recursive: true })
}, 120_000)
