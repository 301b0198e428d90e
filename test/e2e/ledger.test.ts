import { afterEach, expect, it } from '@jest/globals'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { defer, firstValueFrom, retry } from 'rxjs'
import { freePorts, killAll, killEach, start } from './processes.js'

const ledger = /```js\n(.*?)```/s.exec(readFileSync('docs/streams.md', 'utf8'))![1]!
const cwd = mkdtempSync(join(tmpdir(), 'rxraft-ledger-'))

afterEach(async () => {
  await killAll()
  rmSync(cwd, { recursive: true })
})

it('the ledger of docs/streams.md is equal on three processes after kills, snapshots and a wiped disk', async () => {
  mkdirSync(join(cwd, 'node_modules'))
  symlinkSync(resolve('.'), join(cwd, 'node_modules/rxraft'))
  symlinkSync(resolve('node_modules/zod'), join(cwd, 'node_modules/zod'))
  const tuning = 'snapshots: { everyEntries: 10 }, electionTimeoutMs: { min: 1500, max: 3000 }'
  writeFileSync(join(cwd, 'ledger.mjs'), ledger.replace('stateMachine: ledger', `$&, ${tuning}`))
  const ports = await freePorts(6)
  const all = [0, 1, 2]
  const PEERS = all.map((i) => `n${i}=127.0.0.1:${ports[3 + i]}`).join()
  const startAll = () => all.map((i) => start([], { cwd, program: 'ledger.mjs', env: { ID: `n${i}`, PEERS, PORT: String(ports[i]) } }))
  const ask = async (i: number, init?: RequestInit) => (await fetch(`http://127.0.0.1:${ports[i]}`, init)).json()
  const readAll = () => Promise.all(all.map((i) => firstValueFrom(defer(() => ask(i)).pipe(retry({ count: 300, delay: 100 })))))

  const first = startAll()
  expect(await readAll()).toEqual([{}, {}, {}])
  for (let n = 0; n < 25; n++) await ask(n % 3, { method: 'POST', body: '{"to":"ann@example.com","cents":1}' })
  await killEach(first)
  rmSync(join(cwd, 'data/n2'), { recursive: true })
  startAll()
  expect(await readAll()).toEqual(Array(3).fill({ 'ann@example.com': 25 }))
}, 120_000)
