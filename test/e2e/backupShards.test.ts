import { afterAll, afterEach, expect, it, jest } from '@jest/globals'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { clockCount } from '../../src/raft/clockCount.js'
import { freePortBase, killAll, patient, run, type Running, start } from './processes.js'

/* The later tests restore the files of the first one, so read the first failure. */

jest.setTimeout(120_000)

afterEach(killAll)

const keys = { a: '1', '/events/x': '2', '/users/ada': '3', '/users/a/b': '4' }

const cwd = await mkdtemp(join(tmpdir(), 'rxraft-backup-'))
const base = await freePortBase(5)
const ids = [1, 2, 3]
const peers = ids.map((n) => `n${n}=127.0.0.1:${base + 100 + n}/${base + n}`).join()
const rxraft = async (...args: ReadonlyArray<string>): Promise<string> => {
  const { code, stdout, stderr } = await run(args, { cwd, env: { RXRAFT_PORT_BASE: String(base) } })
  expect([code, stderr]).toEqual([0, ''])
  return stdout
}
const machines = (...flags: ReadonlyArray<string>): Running =>
  start(['start', '--port-base', String(base), '--log', 'text', ...flags], { cwd, env: patient })

afterAll(() => rm(cwd, { recursive: true }))

let revisions: ReadonlyArray<number> = []

it('one file has all groups of a sharded store', async () => {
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
  revisions = groups.map(({ revision }) => revision)
  await rxraft('backup', 'users', '--group', '2')
})

it('the store goes on from that file with fewer machines', async () => {
  const began = Date.now() - 1_000
  for (const n of ids) await rxraft('restore', 'monday', '--id', `n${n}`, '--peers', peers, '--data', `drill/n${n}`)
  const drill = machines('--data', 'drill')
  await drill.says(/ won term /)
  for (const [key, value] of Object.entries(keys)) expect(await rxraft('get', key)).toBe(value)
  for (const key of Object.keys(keys)) await rxraft('put', `${key}/new`, 'new')
  expect(await rxraft('shards')).toMatch(/^GROUP {2}KEYS +n1 +n2 +n3\n0 .*\n2 +\/users\/ .*\n3 +\/events\/ .*\n4 +\/users\/a\/ .*\n$/)
  const { groups } = JSON.parse(await rxraft('backup', 'tuesday', '--json')) as { groups: ReadonlyArray<{ revision: number }> }
  // Each group begins with the second in which the last machine was restored, and has had one write.
  expect(groups).toMatchObject(revisions.map(() => ({ keys: 2, revision: groups[0]!.revision })))
  expect([groups[0]!.revision % 64_000, groups[0]!.revision > clockCount(began)]).toEqual([1, true])
  expect(await rxraft('user', 'list')).toBe('ann\n')
})

it('a store without shards can begin with the backup of one group', async () => {
  await rxraft('restore', 'users', '--id', 'n1', '--peers', peers.split(',')[0]!, '--data', 'alone/n1')
  const alone = machines('--data', 'alone')
  await alone.says(/ won term /)
  await rxraft('put', 'anything', '1')
  expect(await rxraft('get', '/users/ada')).toBe('3')
})
