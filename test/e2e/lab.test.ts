import { afterEach, expect, it } from '@jest/globals'
import { spawn } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { bin, killAll, type Ran, Running } from './processes.js'

const lab = (...args: ReadonlyArray<string>): Promise<Ran> => new Running(spawn(process.execPath, [bin, 'lab', ...args])).exited
const judged = (student: string, ...args: ReadonlyArray<string>): Promise<Ran> =>
  lab('--make', `test/products/lab/students/${student}`, ...args)
const lastLine = ({ stdout }: Ran): unknown => JSON.parse(stdout.trimEnd().split('\n').at(-1)!)

afterEach(killAll)

it('prints the table, and with --json one last line with all figures', async () => {
  const ran = await lab('--test', 'BasicAgree', '--json')
  expect(ran.code).toBe(0)
  expect(ran.stderr).toMatch(/^✓ BasicAgree +0\.\d +16 .* 3 +16 +4,572$/m)
  const figures = { seconds: expect.any(Number), rpcs: 16, bytes: expect.any(Number), commits: 3 }
  expect(lastLine(ran)).toEqual({
    ok: true,
    seconds: expect.any(Number),
    tests: [{ name: 'BasicAgree', servers: 3, ...figures, ok: true, failure: null }],
  })
})

it('the same on the real clock', async () => {
  const ran = await lab('--test', 'BasicAgree,Persist3', '--real', '--json')
  expect(ran.code).toBe(0)
  expect(lastLine(ran)).toMatchObject({
    ok: true,
    tests: [
      { name: 'BasicAgree', commits: 3 },
      { name: 'Persist3', commits: 4 },
    ],
  })
})

it('many seeds: each one runs, and the greatest figures are printed', async () => {
  const ran = await lab('--test', 'BasicAgree,Rejoin', '--seeds', '6', '--jobs', '2', '--json')
  expect(ran.code).toBe(0)
  expect(ran.stderr).toContain('12 of 12 runs')
  expect(lastLine(ran)).toEqual({ ok: true, seconds: expect.any(Number), seeds: 6, runs: 12, failures: [] })
})

it('code that never heard of a scheduler runs in virtual time, and twice the same', async () => {
  const [first, second] = [await judged('elections.js', '--test', '3A', '--json'), await judged('elections.js', '--test', '3A', '--json')]
  expect(first.code).toBe(0)
  const testsOf = (ran: Ran): unknown => (lastLine(ran) as { readonly tests: unknown }).tests
  expect(testsOf(first)).toEqual(testsOf(second))
})

it('the clock that `make` finds for itself is virtual too', async () => {
  expect(await judged('wrapped.js', '--test', 'BasicAgree,Persist3')).toMatchObject({ code: 0, stderr: '' })
})

it('a failure comes with its story, with what the code printed, and with the command that repeats it', async () => {
  const ran = await judged('elections.js', '--test', 'BasicAgree', '--seed', '3')
  expect(ran.code).toBe(1)
  expect(ran.stdout).toMatch(/^✗ BasicAgree +§5\.3 +one\(100\) failed to reach agreement on 3 servers in 10 s$/m)
  expect(ran.stdout).toMatch(/^ +0 ms {2}server 2 starts\n +\d+ ms {2}│ \d leads in term 1$/m)
  const again = '--make test/products/lab/students/elections.js --test BasicAgree --seed 3 --transcript'
  expect(ran.stdout).toContain(`rxraft lab ${again}\n`)
  expect(ran.stderr).toMatch(/^rxraft: 0 of 1 behaviour hold/)
  expect((await lab(...again.split(' '))).stdout).toMatch(/^ +\d+ ms {2}0 → 1 {2}\{"type":"(Heartbeat|RequestVote)","term":1,"from":0\}$/m)
})

it('a loop without an end does not hang the command, and the others are judged', async () => {
  const ran = await judged('endless.js', '--test', 'BasicAgree,InitialElection', '--deadline', '1', '--jobs', '1')
  expect(ran.code).toBe(1)
  expect(ran.stdout).toMatch(/^✗ BasicAgree +§5\.3 +a loop without an end\? For 1 s there was no way back from `start` of server \d$/m)
  expect(ran.stdout).toMatch(/^✓ InitialElection/m)
}, 60_000)

it('judges a key/value service, ours over a Raft from a file, and one from a file', async () => {
  const over = await judged('wrapped.js', '--kv', '--test', 'KvOneSplit')
  expect(over.stdout).toMatch(/^✓ KvOneSplit/m)
  const own = await lab('--kv', 'test/products/lab/students/promises.js', '--test', 'KvOneSplit')
  expect(own.stdout).toMatch(/^✓ KvOneSplit/m)
})

it('judges a sharded service from a file, and says what is wrong with one', async () => {
  const own = await lab('--shards', 'test/products/lab/students/shards.js', '--test', 'CtrlerMinimalAgain,JoinLeave')
  expect(own.stdout).toMatch(/^✓ CtrlerMinimalAgain.*\n✓ JoinLeave/m)
  const wrong = await lab('--shards', 'test/products/lab/students/dealtAnew.js', '--test', 'CtrlerMinimalAgain')
  expect(wrong.stdout).toMatch(/^✗ CtrlerMinimalAgain +configuration \d+ moves shard \d from group \d to \d, though both stay$/m)
  expect(wrong.stdout).toContain(
    'rxraft lab --shards test/products/lab/students/dealtAnew.js --test CtrlerMinimalAgain --seed 1 --transcript\n',
  )
})

it('servers that forget what they saved are found', async () => {
  const ran = await judged('forgetful.js', '--test', 'Persist1,BasicAgree')
  expect(ran.stdout).toMatch(/^✓ BasicAgree/m)
  expect(ran.stdout).toMatch(/^✗ Persist1 +§5\.5 +server \d applied 12 at index 1, where another applied 11$/m)
})

it('says what is wrong with a file, and judges TypeScript', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'rxraft-student-'))
  const said = async (name: string, text: string): Promise<Ran> => {
    writeFileSync(join(folder, name), text)
    return lab('--make', join(folder, name), '--test', 'InitialElection')
  }
  try {
    const missing = await lab('--make', join(folder, 'none.js'))
    expect(missing.stderr).toMatch(/^rxraft: there is no file .*none\.js$/m)
    expect(missing.stdout).toBe('')
    expect((await said('empty.mjs', '')).stderr).toMatch(/it exports no function `make`: write `export const make = …`$/m)
    expect((await said('broken.mjs', 'export const make = (')).stderr).toMatch(/^rxraft: SyntaxError: /)
    expect((await said('shapeless.cjs', 'exports.make = () => ({ start() {} })')).stdout).toMatch(
      /`make` returned an object without getState, snapshot, kill, receive$/m,
    )
    const clocks = 'export const make = () => { throw new Error([Date.now(), +new Date(), Temporal.Now.instant().epochMilliseconds]) }'
    expect((await said('clocks.mjs', clocks)).stdout).toMatch(/Error: 0,0,0$/m)
    writeFileSync(join(folder, 'package.json'), '{ "type": "commonjs" }')
    expect((await said('module.js', 'export const make = () => {}')).stderr).toMatch(/rename it to end in \.mjs, or write "type": "module"/)
    const throwing = await said(
      'throwing.ts',
      'export const make = (peers: unknown[]) => {\n  setTimeout(() => { throw new RangeError(`no ${peers.length}`) }, 5)\n  return { start() {}, getState() {}, snapshot() {}, kill() {}, receive() {} }\n}',
    )
    expect(throwing.stdout).toMatch(/RangeError: no 3\nat .*throwing\.ts:2:/)
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
})

it.each([
  ['throws in an async function', { later: 'noSuchName.vote()' }, /ReferenceError: noSuchName is not defined\nat .*student\.mjs:3:/],
  ['sends an object in an async function', { later: 'peers[1].call({ term: 1 })' }, /what `call` sends must be bytes, .* It is an object/],
  ['answers with an object', { receive: 'async () => ({ granted: true })' }, /what `receive` answers must be bytes, .* It is an object/],
  ['answers at once', { receive: '(request) => request' }, /`receive` must return a promise or an Observable of bytes\. It returned bytes/],
  ['answers with nothing', { receive: '() => {}' }, /`receive` must return a promise or an Observable of bytes\. It returned undefined/],
  ['has an async getState', { getState: 'async () => ({})' }, /`getState` returned a promise, but it must return at once/],
  ['forgets a field of its state', { getState: '() => ({ term: 1 })' }, /`getState` returned an object without isLeader \(a boolean\)/],
  [
    'applies a bare command',
    { later: "applyCh.next('x')" },
    /`applyCh` takes \{ commandValid, command, commandIndex \}, and server \d gave it a string/,
  ],
])(
  'a Raft that %s is told so, and the section to read',
  async (_, { later = '', receive, getState }: Readonly<Partial<Record<string, string>>>, reason) => {
    const folder = mkdtempSync(join(tmpdir(), 'rxraft-student-'))
    const code = `export const make = (peers, me, persister, applyCh) => {
  const soon = async () => { if (me === 0) peers[1].call(new Uint8Array(3)).subscribe({ error() {} }); await null
    ${later} }
  setTimeout(soon, 100)
  return { start: () => ({ index: -1, term: 0, isLeader: false }), getState: ${getState ?? '() => ({ term: 0, isLeader: false })'}, snapshot() {}, kill() {}, receive: ${receive ?? 'async (request) => request'} }
}`
    try {
      writeFileSync(join(folder, 'student.mjs'), code)
      const { stdout } = await lab('--make', join(folder, 'student.mjs'), '--test', 'InitialElection')
      expect(stdout).toMatch(/^✗ InitialElection +§5\.2 /m)
      expect(stdout).toMatch(reason)
    } finally {
      rmSync(folder, { recursive: true })
    }
  },
)
