import { afterEach, expect, it } from '@jest/globals'
import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePortBase, killAll, patient, run, type Running, start } from './processes.js'

afterEach(killAll)

it('five machines with shards: they move while it serves, and come back after a kill', async () => {
  const cwd = await mkdtemp(join(tmpdir(), 'rxraft-shards-'))
  const base = String(await freePortBase(5))
  const rxraft = (...args: ReadonlyArray<string>) => run(args, { cwd, env: { RXRAFT_PORT_BASE: base } })
  const machines = (...flags: ReadonlyArray<string>): Running =>
    start(['start', '--port-base', base, '--log', 'text', ...flags], { cwd, env: patient })

  const first = machines('--servers', '5', '--shards', '/users/,/events/')
  await Promise.all([first.says(/group 2: serves its keys/), first.says(/group 3: serves its keys/)])
  expect(await rxraft('put', '/users/ada', 'hello')).toMatchObject({ code: 0 })
  expect(JSON.parse((await rxraft('status', '--group', '2', '--json')).stdout)).toMatchObject({ ok: true, servers: [{ keys: 1 }, {}, {}] })
  expect(
    (await rxraft('txn', '{"then":[{"type":"put","key":"a","text":"1"},{"type":"put","key":"/users/b","text":"1"}]}')).stderr,
  ).toContain('different shards')

  expect((await rxraft('shards', 'drain', 'n2')).stdout).toMatch(/n2 has left, and deletes its replica\n(.*\n)*done\n$/)
  const { stdout } = await rxraft('shards')
  expect(stdout).toMatch(/^GROUP {2}KEYS +n1 +n2 \(drained\)/)
  expect(stdout).toMatch(/\n2 +\/users\/ /)
  expect(await rxraft('shards', 'move', '9', '--to', 'n1')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('There is no group 9'),
  })
  await first.kill('SIGKILL')

  const second = machines('--state', 'disk')
  await second.says(/n5 takes requests/)
  await second.says(/group 2: won term/)
  expect(await rxraft('get', '/users/ada')).toMatchObject({ code: 0, stdout: 'hello' })
  expect((await rxraft('shards')).stdout).toContain('n2 (drained)')
  // A replica that comes back is a new one, on the disk too.
  for (const again of [false, true]) {
    if (again) await rxraft('shards', 'drain', 'n2')
    expect((await rxraft('shards', 'join', 'n2')).stdout).toMatch(/\ndone\n$/)
    await rxraft('shards', 'move', '2', '--to', 'n2')
  }
  expect(await readdir(join(cwd, 'data/n2/groups'))).toContain('2-2')
  expect(await readdir(join(cwd, 'data/n2/groups/2-2/state'))).not.toEqual([])
  await second.kill('SIGKILL')

  expect((await machines('--state', 'memory').exited).stderr).toContain('is kept on the disk')
  const third = machines()
  await third.says(/n5 takes requests/)
  await third.says(/group 2: won term/)
  expect(await rxraft('get', '/users/ada')).toMatchObject({ code: 0, stdout: 'hello' })
  expect((await third.kill('SIGTERM')).code).toBe(0)
  await rm(cwd, { recursive: true })
}, 120_000)

it('a new machine without --shards says what it lacks, and joins when it has them', async () => {
  const cwd = await mkdtemp(join(tmpdir(), 'rxraft-shards-'))
  const base = await freePortBase(2)
  const placeOf = (n: number): string => `n${n}=127.0.0.1:${base + 100 + n}/${base + n}`
  const serve = (n: number, ...flags: ReadonlyArray<string>): Running =>
    start(['serve', '--id', `n${n}`, '--peers', placeOf(n), '--data', `n${n}`, ...flags], { cwd })
  await run(['init', '--id', 'n1', '--peers', placeOf(1), '--cluster', 'shop', '--data', 'n1'], { cwd })
  await run(['init', '--join', '--id', 'n2', '--cluster', 'shop', '--data', 'n2'], { cwd })
  await serve(1, '--shards', '/users/').says(/group 2: serves its keys/)

  const plain = serve(2)
  const joining = run(['shards', 'join', placeOf(2), '--endpoints', `127.0.0.1:${base + 1}`], { cwd })
  await plain.says(/The other servers have shards, and n2 cannot keep any: start it again with their --shards\./)
  await plain.kill('SIGTERM')
  serve(2, '--shards', '/users/')
  expect(await joining).toMatchObject({ code: 0, stdout: expect.stringMatching(/group 2: n2 is a member\n(.*\n)*done\n$/) })
  await killAll()
  await rm(cwd, { recursive: true })
}, 60_000)
