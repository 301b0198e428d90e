import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { writeFiles } from '../storage/directoryText.js'
import { freePortBase, killAll, type Ran, run, type Running, start } from './processes.js'
import { agree, until } from './servers.js'

/* The steps in CHANGELOG.md, "The first build of 0.1.0", on the data directories of such a cluster. */

const [, section = ''] = /### The first build of 0\.1\.0\n([\s\S]*)/.exec(readFileSync('CHANGELOG.md', 'utf8')) ?? []
/** The commands of the page, in their order. */
const [copy = '', serveAll = '', status = '', serveOthers = ''] = [...section.matchAll(/^ *((?:cp|rxraft) .*)$/gm)].map(([, line]) => line!)

type Id = 'n1' | 'n2' | 'n3' | 'n4'
const ids = ['n1', 'n2', 'n3'] as const

let cwd: string
let base: number
beforeEach(async () => {
  cwd = mkdtempSync(join(tmpdir(), 'rxraft-upgrade-'))
  writeFiles(cwd, readFileSync('test/releases/f6864a5-data.txt', 'utf8'))
  base = await freePortBase(4)
})
afterEach(async () => {
  await killAll()
  rmSync(cwd, { recursive: true })
})

const portOf = (id: Id): number => base + Number(id.slice(1))
const urlOf = (id: Id): string => `http://127.0.0.1:${portOf(id)}`
const peerOf = (id: Id): string => `${id}=127.0.0.1:${portOf(id) + 100}/${portOf(id)}`

/** The arguments of a command of the page, with the names of this cluster: as the operator of `id` types them. */
const typed = (command: string, id: Id = 'n1'): ReadonlyArray<string> =>
  command
    .replace('--id n1', `--id ${id}`)
    .replace('$PEERS', ids.map(peerOf).join())
    .replaceAll('/var/lib/rxraft', id)
    .replace(/10\.0\.0\.(\d):7401/g, (_, n: string) => `127.0.0.1:${base + Number(n)}`)
    .split(' ')
    .slice(1)

const serve = (id: Id, command = serveAll): Running => start(typed(command, id), { cwd })
const ask = (...args: ReadonlyArray<string>): Promise<Ran> =>
  run([...args, '--endpoints', ids.map((id) => `127.0.0.1:${portOf(id)}`).join(), '--timeout-ms', '20000'], { cwd })
/** Asks again while the servers elect, as their refusals say. */
const askAgain = async (...args: ReadonlyArray<string>): Promise<Ran> => {
  for (let tries = 1; ; tries++) {
    const ran = await ask(...args)
    if (ran.code === 0 || tries === 10) return ran
    await pause(500)
  }
}
const joining = (id: Id): Promise<Ran> => run(['init', '--join', '--id', id, '--cluster', 'shop', '--data', id], { cwd })

describe('an upgrade from f6864a5', () => {
  it('needs every server, and says so; then all data is there, and a newcomer finds the others', async () => {
    for (const id of ids) execFileSync('cp', typed(copy, id), { cwd })
    for (const id of ['n1', 'n2'] as const) serve(id)
    await until([urlOf('n1'), urlOf('n2')], (all) => all.every(({ role }) => role === 'PreCandidate'))
    expect((await run(typed(status), { cwd })).stderr).toMatch(/needs every server: start n3\. .*--lost NAME/)

    serve('n3')
    await until(ids.map(urlOf), agree)
    expect(await run(typed(status), { cwd })).toMatchObject({ code: 0 })
    expect((await ask('get', 'key-', '--prefix')).stdout).toMatch(/key-1\s.*value-1 and more\nkey-3\s.*value-3\n/)

    expect(await joining('n4')).toMatchObject({ code: 0 })
    await start(['serve', '--id', 'n4', '--peers', peerOf('n4'), '--data', 'n4'], { cwd }).says(/takes requests/)
    expect(await askAgain('member', 'add', peerOf('n4'))).toMatchObject({ code: 0 })
    expect(await run(['put', 'after', '1', '--endpoints', `127.0.0.1:${portOf('n4')}`], { cwd })).toMatchObject({ code: 0 })
  }, 90_000)

  it('does without a server that is named as lost; that one comes back by readmit', async () => {
    for (const id of ['n1', 'n2'] as const) serve(id, serveOthers)
    await until([urlOf('n1'), urlOf('n2')], agree)
    const n3 = serve('n3')
    await n3.says(/n\d knows n3 with another data directory/)
    await n3.kill('SIGKILL')
    rmSync(join(cwd, 'n3'), { recursive: true })
    expect(await joining('n3')).toMatchObject({ code: 0 })
    await serve('n3').says(/takes requests/)
    const [readmit = ''] = /member readmit n3/.exec(section) ?? []
    expect(await askAgain(...readmit.split(' '))).toMatchObject({ code: 0, stdout: expect.stringContaining('committed') })
    expect((await ask('get', 'key-3')).stdout).toBe('value-3')
  }, 90_000)
})
