import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { transformSync } from 'esbuild'
import { defer, firstValueFrom, retry } from 'rxjs'
import { freePorts, killAll, killEach, start } from './processes.js'

const programsOf = (page: string) =>
  [...readFileSync(page, 'utf8').matchAll(/```ts\n(.*?)```/gs)].map(([, code]) => transformSync(code!, { loader: 'ts' }).code)
const ledger = programsOf('docs/streams.md')[0]!
const cwd = mkdtempSync(join(tmpdir(), 'rxraft-ledger-'))

beforeAll(() => {
  mkdirSync(join(cwd, 'node_modules'))
  symlinkSync(resolve('.'), join(cwd, 'node_modules/rxraft'))
  for (const name of ['io-ts', 'fp-ts', 'rxjs']) symlinkSync(resolve('node_modules', name), join(cwd, 'node_modules', name))
})

afterAll(async () => {
  await killAll()
  rmSync(cwd, { recursive: true })
})

it('the programs of docs/scan.md print what their comments say', () => {
  const printed = programsOf('docs/scan.md').map((input) =>
    execFileSync(process.execPath, ['--input-type=module'], {
      cwd,
      input,
      encoding: 'utf8',
      stdio: 'pipe',
      timeout: 30_000,
      env: {},
    }).trim(),
  )
  expect(printed).toEqual(['40\noverdrawn', '500 500', '{ ann: { cents: 5 } }', '{"1":{"33":{"a":5}}}'])
}, 120_000)

it('the ledger of docs/streams.md is equal on three processes after kills, snapshots and a wiped disk', async () => {
  const tuning = 'snapshots: { everyEntries: 10 }, electionTimeoutMs: { min: 1500, max: 3000 }'
  writeFileSync(join(cwd, 'ledger.mjs'), ledger.replace('stateMachine: ledger', `$&, ${tuning}`))
  const ports = await freePorts(6)
  const all = [0, 1, 2]
  const PEERS = all.map((i) => `n${i}=127.0.0.1:${ports[3 + i]}`).join()
  const startAll = () => all.map((i) => start([], { cwd, program: 'ledger.mjs', env: { ID: `n${i}`, PEERS, PORT: String(ports[i]) } }))
  const ask = async (i: number, init?: RequestInit) => (await fetch(`http://127.0.0.1:${ports[i]}`, init)).json()
  const readAll = () => Promise.all(all.map((i) => firstValueFrom(defer(() => ask(i)).pipe(retry({ count: 300, delay: 100 })))))

  const first = startAll()
  expect(await readAll()).toEqual(Array(3).fill({ accounts: {} }))
  for (let n = 0; n < 25; n++) await ask(n % 3, { method: 'POST', body: '{"to":"ann@example.com","cents":1}' })
  await killEach(first)
  rmSync(join(cwd, 'data/n2'), { recursive: true })
  startAll()
  expect(await readAll()).toEqual(Array(3).fill({ accounts: { 'ann@example.com': 25 } }))
}, 120_000)
