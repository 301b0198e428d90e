import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { transformSync } from 'esbuild'
import { defer, firstValueFrom, retry } from 'rxjs'
import { freePorts, killAll, killEach, start } from './processes.js'

const programsOf = (page: string, language = 'ts') =>
  [...readFileSync(page, 'utf8').matchAll(new RegExp(`\`{3}${language}\n(.*?)\`{3}`, 'gs'))].map(
    ([, code]) => transformSync(code!, { loader: 'ts' }).code,
  )
const ledger = programsOf('docs/scan.md')[0]!
const projection = programsOf('docs/scan.md', 'mts')[0]!
const cwd = mkdtempSync(join(tmpdir(), 'rxraft-ledger-'))

beforeAll(() => {
  mkdirSync(join(cwd, 'node_modules'))
  symlinkSync(resolve('.'), join(cwd, 'node_modules/rxraft'))
  for (const name of ['io-ts', 'fp-ts', 'rxjs', 'zod', '@swc']) symlinkSync(resolve('node_modules', name), join(cwd, 'node_modules', name))
})

afterAll(async () => {
  await killAll()
  rmSync(cwd, { recursive: true })
})

const printedBy = (input: string) =>
  execFileSync(process.execPath, ['--input-type=module'], { cwd, input, encoding: 'utf8', stdio: 'pipe', timeout: 30_000, env: {} }).trim()

it('the short programs of docs/scan.md print what their comments say', () => {
  const printed = programsOf('docs/scan.md').slice(1).map(printedBy)
  expect(printed).toEqual(['40\noverdrawn', '{ ann: { cents: 5 } }', '{"users":[{"name":"ann"}]}', '{"1":{"33":{"a":5}}}'])
}, 120_000)

it('the first test of docs/testing.md passes in jest, with the transform that it names', () => {
  const page = readFileSync('docs/testing.md', 'utf8')
  writeFileSync(join(cwd, 'package.json'), '{}')
  writeFileSync(join(cwd, 'sum.test.ts'), /```ts\n(.*?)```/s.exec(page)![1]!)
  const args = [resolve('node_modules/jest/bin/jest.js'), '--json', '--transform', /--transform '(.*)'/.exec(page)![1]!]
  const report = execFileSync(process.execPath, args, { cwd, encoding: 'utf8', stdio: 'pipe', timeout: 100_000, env: {} })
  expect(JSON.parse(report)).toMatchObject({ numPassedTests: 1, success: true })
}, 120_000)

it('the ledger of docs/scan.md is equal on three processes after kills, snapshots and a wiped disk', async () => {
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
  const repeated = { method: 'POST', headers: { 'idempotency-key': 'a' }, body: '{"to":"ann@example.com","cents":5}' }
  expect([await ask(0, repeated), await ask(1, repeated)]).toEqual([30, 30])
  await killEach(first)
  rmSync(join(cwd, 'data/n2'), { recursive: true })
  startAll()
  expect(await readAll()).toEqual(Array(3).fill({ accounts: { 'ann@example.com': 30 } }))
}, 120_000)

it('the SQLite projection of that ledger equals its state, without declined commands and across restarts', () => {
  const program = `
    Object.assign(process.env, { ID: 'alone', PEERS: 'local', PORT: '0' })
    ${ledger}${projection}
    let last
    for (const cents of [5, -1000, 2]) last = await server.propose({ to: 'zoë@example.com', cents }).outcome()
    for await (const { index, position } of server.changes()) {
      if (index < last.index) continue
      while (db.prepare('SELECT position FROM cursor').get()?.position !== position) await new Promise(setImmediate)
      console.log(last.result, ...Object.values(db.prepare('SELECT * FROM accounts').get()))
      process.exit()
    }`
  expect([printedBy(program), printedBy(program)]).toEqual(['7 zoë@example.com 7', '14 zoë@example.com 14'])
}, 120_000)

it('that projection heals on the leader after its database has lost the last transaction', () => {
  const shared = /write `(server.whileLeading.*?)` as the last line/.exec(readFileSync('docs/scan.md', 'utf8'))![1]!
  const program = `
    Object.assign(process.env, { ID: 'shared', PEERS: 'local', PORT: '0' })
    ${ledger}${projection.replace('projection$.subscribe()', () => shared)}
    const names = () => db.prepare('SELECT name FROM accounts ORDER BY name').all().map(({ name }) => name)
    const book = async (to) => {
      await server.propose({ to, cents: 1 }).result()
      while (!names().includes(to)) await new Promise(setImmediate)
      return db.prepare('SELECT position FROM cursor').get().position
    }
    const standby = await book('a@')
    await book('b@')
    db.exec("DELETE FROM accounts WHERE name = 'b@'")
    db.prepare('UPDATE cursor SET position = ?').run(standby)
    await book('c@')
    console.log(...names())
    process.exit()`
  expect(printedBy(program)).toBe('a@ b@ c@')
}, 120_000)

it('the handler of that ledger answers 500 for a reducer that throws', () => {
  const program = `
    Object.assign(process.env, { ID: 'throwing', PEERS: 'local', PORT: '0' })
    ${ledger.replace('decline("overdrawn")', 'null.field').replace('createServer(async', 'const http = $&')}
    await new Promise((resolve) => http.on('listening', resolve))
    const init = { method: 'POST', body: JSON.stringify({ to: 'a@', cents: -1 }) }
    console.log(String((await fetch('http://127.0.0.1:' + http.address().port, init)).status))
    process.exit()`
  expect(printedBy(program)).toBe('500')
}, 120_000)

it.each(['with', 'without'])(
  'the handler of that ledger reports a repeat as a success, %s the option result',
  (how) => {
    const program = `
    Object.assign(process.env, { ID: '${how}', PEERS: 'local', PORT: '0' })
    ${(how === 'with' ? ledger : ledger.replace(/result: \(.*?accounts\[to\]/, '')).replace('createServer(async', 'const http = $&')}
    await new Promise((resolve) => http.on('listening', resolve))
    const book = async (cents, key) => {
      const init = { method: 'POST', headers: { 'idempotency-key': key }, body: JSON.stringify({ to: 'a@', cents }) }
      return (await fetch('http://127.0.0.1:' + http.address().port, init)).status
    }
    const statuses = [await book(5, 'a'), await book(5, 'a'), await book(6, 'a'), await book(-9, 'b'), await book('x', 'c')]
    console.log(statuses.join(), JSON.stringify(await server.propose({ to: 'a@', cents: 0 })))
    process.exit()`
    expect(printedBy(program)).toBe(`200,200,400,409,400 ${how === 'with' ? '5' : '{"accounts":{"a@":5}}'}`)
  },
  120_000,
)

it('examples/moveScan.mjs moves a scan beyond 4 MiB into a store, although it is killed and repeated', () => {
  const machine = `
    import { scanMachine } from 'rxraft'
    export const ledger = scanMachine(({ accounts }, from) => {
      for (let n = from; n < from + 1000; n++) accounts[String(n).padEnd(1000, '@')] = n
    }, { accounts: {} })`
  writeFileSync(join(cwd, 'machine.mjs'), machine)
  printedBy(`
    import { openRaft } from 'rxraft/node'
    import { ledger } from './machine.mjs'
    const scan = await openRaft({ id: 'moved', peers: 'local', data: 'data/moved', stateMachine: ledger })
    for (let from = 0; from < 5000; from += 1000) await scan.propose(from).result()
    scan.close()`)
  const move = `Object.assign(process.env, { ID: 'moved', PEERS: 'local', STORE_PEERS: 'local' })
    ${transformSync(readFileSync('examples/moveScan.mjs', 'utf8')).code}`

  const killInTheMiddle = `
    store.select((state) => state.bank.accounts.size).subscribe(async (size) => {
      if (size !== 1000) return
      const { reason } = await store.dispatch(bank.booked({ to: 'ann', cents: 1 })).outcome()
      process.stdout.write(reason, () => process.kill(process.pid, 'SIGKILL'))
    })`
  expect(() => printedBy(move.replace('store.whileLeading', `${killInTheMiddle}\n$&`))).toThrow(
    expect.objectContaining({ signal: 'SIGKILL', stdout: 'moving' }) as unknown as Error,
  )

  const bookAndImportLate = `${move}
    const to = '7'.padEnd(1000, '@')
    await store.dispatch(bank.booked({ to, cents: 1 })).result()
    await move()
    const { reason } = await store.dispatch(bank.imported([[to, 7]])).outcome()
    const { accounts } = await scan.readValue().result()
    const changed = [...store.getState().bank.accounts].filter(([name, { cents }]) => cents !== accounts[name])
    console.log(reason, ...changed.map(([, { cents }]) => String(cents)))
    scan.close()
    store.close()`
  expect([printedBy(bookAndImportLate), printedBy(bookAndImportLate)]).toEqual([
    'The store has 5000 accounts.\nmoved 8',
    'The store has 5000 accounts.\nmoved 9',
  ])
}, 120_000)

it('a replica whose codec cannot decode the state is not ready, and says why', () => {
  const programWith = (colours: string) => `
    import * as t from 'io-ts'
    import { scanMachine } from 'rxraft'
    import { openRaft } from 'rxraft/node'
    const stateMachine = scanMachine((_, colour) => colour, 'red', { codec: t.keyof(${colours}) })
    const server = await openRaft({ id: 'dev', peers: 'local', data: 'colours', stateMachine })
    await server.propose('blue').result().catch(() => undefined)
    console.log(JSON.stringify(server.health()))
    server.close()`
  expect(printedBy(programWith('{ red: 1, blue: 1 }'))).not.toContain('cannot decode')
  expect(JSON.parse(printedBy(programWith('{ red: 1 }')))).toMatchObject({
    isReady: false,
    reason: expect.stringContaining('cannot decode'),
  })
}, 120_000)
