import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePortBase, killAll, patient, type Ran, run, type Running, start } from './processes.js'
import { agree, storeIn, until } from './servers.js'

let cwd: string
beforeEach(async () => {
  cwd = await mkdtemp(join(tmpdir(), 'rxraft-membership-'))
})
afterEach(async () => {
  await killAll()
  await rm(cwd, { recursive: true })
})

const words = (from: number, to: number): string => Array.from({ length: to - from }, (_, i) => `word-${from + i}\n`).join('')
const jsonOf = ({ stdout }: Ran): Record<string, unknown> => JSON.parse(stdout.trimEnd().split('\n').at(-1)!) as Record<string, unknown>
const voters = (...ids: ReadonlyArray<string>) => ids.map((id) => expect.objectContaining({ id, votes: true }))

it('a server joins, catches up and votes; another one is removed, and no reader notices', async () => {
  const base = await freePortBase()
  const ids = ['n1', 'n2', 'n3', 'n4']
  const [place1, place2, place3, place4] = ids.map((id, i) => `${id}=127.0.0.1:${base + 101 + i}/${base + 1 + i}`) as [
    string,
    string,
    string,
    string,
  ]
  const urls = ids.map((_, i) => `http://127.0.0.1:${base + 1 + i}`)
  const first = [place1, place2, place3].join()
  const serve = (id: string, peers: string): Running => start(['serve', '--id', id, '--peers', peers, '--data', id], { cwd, env: patient })
  const ask = (args: ReadonlyArray<string>, peers: string, stdin = ''): Promise<Ran> =>
    run([...args, '--peers', peers, '--timeout-ms', '20000', '--json'], { cwd, stdin })

  for (const id of ids.slice(0, 3))
    expect(await run(['init', '--id', id, '--peers', first, '--cluster', 'shop', '--data', id], { cwd })).toMatchObject({ code: 0 })
  const [n1] = ids.slice(0, 3).map((id) => serve(id, first)) as [Running]
  await until(urls.slice(0, 3), agree)
  expect(await ask(['load', '-'], first, words(0, 300))).toMatchObject({ code: 0 })

  expect(await run(['init', '--join', '--id', 'n4', '--data', 'n4'], { cwd })).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('--cluster NAME'),
  })
  expect(await run(['init', '--join', '--id', 'n4', '--cluster', 'shop', '--data', 'n4'], { cwd })).toMatchObject({ code: 0 })
  const n4 = serve('n4', place4)
  const [writing, added] = await Promise.all([ask(['load', '-'], first, words(300, 600)), ask(['member', 'add', place4], first)])
  expect([writing.code, added.code, added.stderr]).toEqual([0, 0, expect.stringContaining('caught up: n4')])
  expect(jsonOf(added)).toMatchObject({ ok: true, joint: false, members: voters('n1', 'n2', 'n3', 'n4') })

  // The new member answers at the address in the configuration, and forwards requests that need the leader.
  expect(await ask(['put', 'through', 'n4'], place4)).toMatchObject({ code: 0 })
  expect(jsonOf(await ask(['member', 'remove', 'n1'], place4))).toMatchObject({ ok: true, members: voters('n2', 'n3', 'n4') })
  await n1.kill('SIGKILL')
  expect(await ask(['load', '-'], [place2, place3, place4].join(), words(600, 900))).toMatchObject({ code: 0 })
  expect(jsonOf(await ask(['member', 'list'], place4))).toMatchObject({
    leader: expect.stringMatching(/^n[234]$/),
    members: voters('n2', 'n3', 'n4'),
  })
  expect(await ask(['member', 'remove', 'n1'], place4)).toMatchObject({ code: 1, stdout: expect.stringContaining('InvalidChange') })

  const last = await until(urls.slice(1), (all) => agree(all) && new Set(all.map(({ lastApplied }) => lastApplied)).size === 1)
  expect(last.map(({ keys }) => keys)).toEqual([901, 901, 901])
  expect((await n4.kill('SIGTERM')).code).toBe(0)
  expect((await storeIn(join(cwd, 'n4'))).keys.size).toBe(901)
}, 60_000)
