import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { mkdtemp, open, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePortBase, killAll, patient, run, type Running, start } from './processes.js'
import { until } from './servers.js'

/* The data directory of a sharded store has several groups. The commands for directories deal with all of them. */

const ids = ['n1', 'n2', 'n3'] as const
let cwd: string
beforeEach(async () => {
  cwd = await mkdtemp(join(tmpdir(), 'rxraft-groups-'))
})
afterEach(async () => {
  await killAll()
  await rm(cwd, { recursive: true })
})

const cluster = async (...flags: ReadonlyArray<string>) => {
  const base = await freePortBase()
  const place = (id: string): string => `${id}=127.0.0.1:${base + 100 + Number(id[1])}/${base + Number(id[1])}`
  const peers = ids.map(place).join()
  const serve = (id: string, data: string, ...more: ReadonlyArray<string>): Running =>
    start(['serve', '--id', id, '--data', data, '--log', 'text', ...more], { cwd, env: patient })
  for (const id of ids) await run(['init', '--id', id, '--peers', peers, '--data', id], { cwd })
  const servers = ids.map((id) => serve(id, id, '--peers', peers, '--shards', '/users/', ...flags))
  await Promise.any(servers.map((server) => server.says(/group 2: serves its keys/)))
  const rxraft = (...args: ReadonlyArray<string>) => run([...args, '--peers', peers], { cwd })
  expect(await rxraft('put', '/users/ada', 'hello')).toMatchObject({ code: 0 })
  const urlOf = (id: string): string => `http://127.0.0.1:${base + Number(id[1])}`
  // The tests use the directory of n1, and the majority for that write may have been n2 and n3.
  await until([`${urlOf('n1')}/groups/2`], ([status]) => status!.keys === 1)
  return { place, peers, serve, servers, urlOf }
}

it('damaged replicas are reported and come back by `repair`, also those of group 0 and of the map', async () => {
  const { peers, serve, servers, urlOf } = await cluster()
  const damage = async (replica: string): Promise<void> => {
    const log = await open(join(cwd, 'n1', replica, '0000000001.log'), 'r+')
    await log.write('x', 60)
    await log.close()
  }
  await servers[0]!.kill('SIGKILL')
  await damage('groups/2-1')
  const damaged = await run(['verify', 'n1'], { cwd })
  expect([damaged.code, damaged.stderr]).toEqual([1, expect.stringContaining('`rxraft repair n1` brings it back')])
  const running = serve('n1', 'n1', '--peers', peers)
  await running.says(/group 2: stopped: .*damaged/)
  expect(await (await fetch(`${urlOf('n1')}/readyz`)).json()).toMatchObject({ error: { tag: 'ReplicaStopped' } })
  expect(await run(['status', '--peers', peers], { cwd })).toMatchObject({ stdout: expect.stringContaining('group 2 on n1 has stopped') })
  await running.kill('SIGKILL')

  await Promise.all(['.', 'groups/1-1'].map(damage))
  const repairing = start(['repair', 'n1', '--peers', peers], { cwd })
  await repairing.says(/Start n1/)
  const again = serve('n1', 'n1', '--peers', peers)
  expect(await repairing.exited).toMatchObject({ code: 0, stdout: expect.stringContaining('committed') })
  await again.kill('SIGKILL')
  expect(await run(['verify', 'n1'], { cwd })).toMatchObject({ code: 0, stdout: expect.stringMatching(/Group 1 .*\nGroup 2 /) })
  expect((await readdir(join(cwd, 'n1/groups'))).sort()).toEqual(['0-2', '1-2', '2-2'])
}, 120_000)

it('`recover` begins a new cluster with all groups of the directory, and their states on the disk', async () => {
  const { place, servers } = await cluster('--state', 'disk')
  await Promise.all(servers.map((server) => server.kill('SIGKILL')))
  const { stdout } = await run(['recover', 'n1', 'new', '--json'], { cwd })
  const { cluster: name, groups } = JSON.parse(stdout) as { readonly cluster: string; readonly groups: ReadonlyArray<number> }
  expect(groups).toEqual([0, 1, 2])
  expect(await readdir(join(cwd, 'new/groups/2-1/state'))).not.toEqual([])
  const server = start(['serve', '--id', 'n1', '--cluster', name, '--peers', place('n1'), '--data', 'new', '--log', 'text'], { cwd })
  await server.says(/group 2: won term/)
  const rxraft = (...args: ReadonlyArray<string>) => run([...args, '--peers', place('n1')], { cwd })
  expect(await rxraft('get', '/users/ada')).toMatchObject({ code: 0, stdout: 'hello' })
}, 120_000)
