import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { execFileSync } from 'node:child_process'
import { cp, mkdtemp, readFile, rename, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePortBase, killAll, patient, run, type Running, start } from './processes.js'
import { agree, until } from './servers.js'

/* Real directories are copied, and real servers run from the copies (docs/inside/design.md). */

const ids = ['n1', 'n2', 'n3'] as const
type Id = (typeof ids)[number]

let cwd: string
let base: number
beforeEach(async () => {
  cwd = await mkdtemp(join(tmpdir(), 'rxraft-copies-'))
  base = await freePortBase()
})
afterEach(async () => {
  await killAll()
  await rm(cwd, { recursive: true })
})

const number = (id: Id): number => Number(id.slice(1))
const urlOf = (id: Id): string => `http://127.0.0.1:${base + number(id)}`
const peersWith = (portsOfN3: number): string =>
  ids
    .map((id) => (id === 'n3' ? portsOfN3 : number(id)))
    .map((n, i) => `n${i + 1}=127.0.0.1:${base + 100 + n}/${base + n}`)
    .join()
const peers = (): string => peersWith(3)
const server = (id: Id, data: string = id): ReadonlyArray<string> => ['--id', id, '--peers', peers(), '--data', data]
const serve = (id: Id): Running => start(['serve', ...server(id)], { cwd, env: patient })
const ask = (...args: ReadonlyArray<string>) => run([...args, '--peers', peers(), '--timeout-ms', '20000'], { cwd })
const put = async (...keys: ReadonlyArray<string>): Promise<void> => {
  for (const key of keys) expect(await ask('put', key, '1')).toMatchObject({ code: 0 })
}
const place = (name: string): string => join(cwd, name)
const isACopy = /n3 runs from a copy of its data directory/

/** Three servers that serve. */
const cluster = async (): Promise<Record<Id, Running>> => {
  for (const id of ids) expect(await run(['init', ...server(id)], { cwd })).toMatchObject({ code: 0 })
  const [n1, n2, n3] = ids.map(serve) as [Running, Running, Running]
  await until(ids.map(urlOf), agree)
  return { n1, n2, n3 }
}

describe('a server that runs from a copy of its data directory', () => {
  it('that is older is refused: it elects no leader, everybody is told, and `member readmit` brings it back', async () => {
    const { n1, n2, n3 } = await cluster()
    await put('a')
    await n3.kill('SIGTERM')
    await cp(place('n3'), place('older'), { recursive: true })
    const later = serve('n3')
    await put('b', 'c')
    await until(ids.map(urlOf), (all) => agree(all) && all.every(({ keys }) => keys === 3))
    await later.kill('SIGTERM')

    await rename(place('n3'), place('lost'))
    await rename(place('older'), place('n3'))
    const copy = serve('n3')
    await Promise.all([n1, n2, copy].map((one) => one.says(isACopy)))
    const status = await ask('status')
    expect(status.stdout).toMatch(/^n3 runs from a copy of its data directory, and is refused by n1, n2\./m)

    // With n2 alone, its vote would elect a leader.
    await n1.kill('SIGKILL')
    expect(await run(['put', 'd', '1', '--peers', peers(), '--timeout-ms', '10000'], { cwd })).not.toMatchObject({ code: 0 })
    serve('n1')
    await until([urlOf('n1'), urlOf('n2')], agree)
    await put('d')

    await copy.kill('SIGTERM')
    await rm(place('n3'), { recursive: true })
    const { clusterId } = JSON.parse(await readFile(join(cwd, 'n1', 'identity.json'), 'utf8')) as { readonly clusterId: string }
    expect(await run(['init', '--join', '--id', 'n3', '--data', 'n3', '--cluster', clusterId], { cwd })).toMatchObject({ code: 0 })
    serve('n3')
    expect(await ask('member', 'readmit', 'n3')).toMatchObject({ code: 0 })
    await n2.kill('SIGKILL')
    await put('e')
  }, 120_000)

  it('while the other one still runs is refused, and the other one serves on', async () => {
    const { n1, n2 } = await cluster()
    await put('a')
    execFileSync('cp', ['-a', place('n3'), place('clone')])
    await put('b')
    await until(ids.map(urlOf), (all) => agree(all) && new Set(all.map(({ revision }) => revision)).size === 1)

    const clone = start(['serve', '--id', 'n3', '--peers', peersWith(4), '--data', 'clone'], { cwd, env: patient })
    await Promise.all([n1, n2, clone].map((one) => one.says(isACopy)))
    await n1.kill('SIGKILL')
    expect(await ask('put', 'c', '1')).toMatchObject({ code: 0 })
    await until([urlOf('n2'), urlOf('n3')], agree)
  }, 120_000)
})
