import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { once } from 'node:events'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { createServer, request } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { lastValueFrom } from 'rxjs'
import { createClient, kv } from '../../streams/kv.js'
import { httpTransport } from '../../streams/node.js'
import { freePortBase, killAll, patient, run, type Running, start } from './processes.js'

let cwd: string
let base: string
beforeEach(async () => {
  cwd = await mkdtemp(join(tmpdir(), 'rxraft-start-'))
  base = String(await freePortBase())
})
afterEach(async () => {
  await killAll()
  await rm(cwd, { recursive: true })
})

const ports = (): ReadonlyArray<string> => ['--port-base', base]
const rxraft = (...args: ReadonlyArray<string>) => run(args, { cwd, env: { RXRAFT_PORT_BASE: base } })

/** Three servers in one process that have a leader. */
const started = async (env = {}): Promise<Running> => {
  const servers = start(['start', ...ports()], { cwd, env })
  await servers.says(/ won term /)
  return servers
}

const json = ({ stdout }: { readonly stdout: string }): unknown => JSON.parse(stdout.trim().split('\n').at(-1) ?? '')

describe('rxraft start', () => {
  it('names its dashboard in a terminal, and a key stops and starts a server', async () => {
    const terminal = `Object.assign(process.stdout, { isTTY: true, columns: 100, rows: 30 })
      Object.assign(process.stdin, { isTTY: true, setRawMode() {} })
      const write = process.stdout.write.bind(process.stdout)
      process.stdout.write = (frame) => write(frame + '\\n')`
    const servers = start(['start', ...ports()], {
      cwd,
      env: { NO_COLOR: '1', NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(terminal)}` },
    })
    await servers.says(new RegExp(`dashboard  http://127.0.0.1:${Number(base) + 1} .*press 1–3 to stop or start a server`))
    const [, leader] = /n(\d) +won term /.exec(await servers.says(/n\d +won term /))!
    servers.child.stdin!.write(leader!)
    await servers.says(new RegExp(`n${leader} +was stopped by its key`))
    await servers.says(new RegExp(`n(?!${leader})\\d +won term `))
    expect((await rxraft('put', 'greeting', 'hello')).code).toBe(0)
    servers.child.stdin!.write(leader!)
    const read = () => fetch(`http://127.0.0.1:${Number(base) + Number(leader)}/v1/kv/greeting`).then((response) => response.text(), String)
    while ((await read()) !== 'hello') await setTimeout(100)
    servers.child.stdin!.write('q')
    expect((await servers.exited).code).toBe(0)
  }, 60_000)

  it('keeps acknowledged writes, also when it is killed', async () => {
    const first = await started()
    expect(await rxraft('put', 'greeting', 'hello')).toEqual({ code: 0, stdout: 'revision 2\n', stderr: '' })
    expect(await rxraft('get', 'greeting')).toEqual({ code: 0, stdout: 'hello', stderr: '' })
    await first.kill('SIGKILL')

    const second = await started()
    expect((await rxraft('get', 'greeting')).stdout).toBe('hello')
    expect(await second.kill('SIGTERM')).toMatchObject({ code: 0, stdout: expect.stringMatching(/\nStopped\. .*\n$/) })

    const third = await started()
    expect((await rxraft('get', 'greeting')).stdout).toBe('hello')
    expect((await third.kill('SIGINT')).code).toBe(0)
  })

  it('starts the other servers if one directory is damaged, and says how to bring that one back', async () => {
    const before = await started()
    await rxraft('put', 'greeting', 'hello')
    await before.kill('SIGKILL')
    const log = join(cwd, 'data/n2/0000000001.log')
    await writeFile(
      log,
      (await readFile(log)).map((byte, i) => (i === 40 ? byte ^ 1 : byte)),
    )
    const servers = await started()
    await servers.says(/ n2 {2}stopped: data\/n2\/0000000001.log is damaged .*`rxraft repair data\/n2` brings it back/)
    expect((await rxraft('get', 'greeting')).stdout).toBe('hello')
    expect((await servers.kill('SIGTERM')).code).toBe(0)
  })

  it('prints its addresses and its events, and with --json one line, last', async () => {
    const servers = start(['start', ...ports(), '--json'], { cwd })
    await servers.says(new RegExp(`^n3 takes requests at http://127.0.0.1:${Number(base) + 3}$`))
    await servers.says(/ n[123] {2}won term \d+, and leads with \d+ entr/)
    const { stdout, stderr } = await servers.kill('SIGTERM')
    expect(stdout).toBe('{"ok":true,"servers":["n1","n2","n3"]}\n')
    expect(stderr).toContain('stands for election in term')
  })

  it('says what to do if it cannot start', async () => {
    const servers = await started()
    const other = String(await freePortBase())
    const locked = await run(['start', '--port-base', other], { cwd })
    expect(locked).toMatchObject({ code: 1, stdout: '' })
    expect(locked.stderr).toMatch(/^rxraft: .*data\/n[123].*\n$/)

    const taken = await run(['start', ...ports(), '--data', 'elsewhere'], { cwd })
    expect(taken).toMatchObject({ code: 1, stdout: '' })
    // The ports for HTTP, for peers and for etcd are opened side by side, so any may be the first that fails.
    const port = /^rxraft: Port (\d+) of 127\.0\.0\.1 is .*, or .*\.\n$/.exec(taken.stderr)?.[1]
    expect([1, 2, 3, 101, 102, 103, 201, 202, 203]).toContain(Number(port) - Number(base))
    await servers.kill('SIGTERM')

    await writeFile(join(cwd, 'file'), '')
    const unreadable = await run(['start', ...ports(), '--data', 'file'], { cwd })
    expect(unreadable).toMatchObject({ code: 1, stdout: '' })
    expect(unreadable.stderr).toMatch(/^rxraft: file\/n[123].* cannot be opened .* directory which this user may read and write\.\n$/)

    await writeFile(join(cwd, 'rxraft.config.json'), '{ "portBase": "7400" }')
    const badFile = await run(['start'], { cwd })
    expect(badFile).toEqual({
      code: 2,
      stdout: '',
      stderr: 'rxraft: rxraft.config.json: portBase is "7400", not a port from 1 to 65,000\n',
    })
  })
})

describe('rxraft serve', () => {
  it('needs a directory from init, and init makes none twice', async () => {
    const peers = `n1=127.0.0.1:${Number(base) + 101}/${Number(base) + 1}`
    const options = ['--id', 'n1', '--peers', peers, '--data', 'here']
    expect(await rxraft('serve', ...options)).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(
        /^rxraft: here holds no server\. For a new cluster, make one there with `rxraft init`, once.*`rxraft member readmit NAME`\.\n$/,
      ),
    })
    expect(await rxraft('serve', '--id', 'n2', '--peers', peers)).toMatchObject({
      code: 2,
      stderr: 'rxraft: n2 is not among the peers (n1): name one of them, or add it.\n',
    })
    expect(json(await rxraft('init', ...options, '--json'))).toMatchObject({
      ok: true,
      id: 'n1',
      cluster: expect.stringMatching(/^cluster-/),
      directory: 'here',
    })
    expect(await rxraft('init', ...options)).toMatchObject({ code: 1, stderr: expect.stringContaining('here is not empty') })

    const server = start(['serve', ...options], { cwd })
    await server.says(/won term \d/)
    expect((await rxraft('put', 'a', 'b')).code).toBe(0)
    expect((await server.kill('SIGTERM')).code).toBe(0)
  })
})

describe('rxraft watch', () => {
  it('refuses a revision that was compacted, in a sentence', async () => {
    await started()
    for (const value of ['1', '2', '3']) await rxraft('put', 'a', value)
    const client = createClient({ transport: httpTransport(), endpoints: [1, 2, 3].map((n) => `http://127.0.0.1:${Number(base) + n}`) })
    await lastValueFrom(client.execute({ _tag: 'Compact', revision: kv.revision(4) }))
    client.close()
    const ran = await rxraft('watch', '--from', '1', '--json')
    expect(ran).toMatchObject({ code: 1, stderr: expect.stringMatching(/^rxraft: .*\n$/) })
    expect(json(ran)).toMatchObject({ ok: false, outcome: 'Refused', reason: 'Compacted', compactRevision: 4 })
  })
})

describe('exit codes', () => {
  const expectOutcomes = async (table: ReadonlyArray<readonly [ReadonlyArray<string>, number, object]>): Promise<void> => {
    for (const [args, code, answer] of table) {
      const ran = await rxraft(...args, '--json')
      expect({ args, code: ran.code, answer: json(ran) }).toMatchObject({ args, code, answer })
      expect(ran.stderr).toMatch(code === 0 ? /^$/ : /^rxraft: .*\n$/)
    }
  }

  it('distinguish done and refused, each with one line of JSON', async () => {
    await started(patient)
    await writeFile(join(cwd, 'words.txt'), 'a\n\nü\n')
    await writeFile(join(cwd, 'unfit.txt'), `a\n${'b'.repeat(5_000)}\nc\n`)
    await expectOutcomes([
      [['put', 'a', '1'], 0, { ok: true, key: 'a', revision: 2 }],
      [['append', 'a', '2'], 0, { ok: true, key: 'a', revision: 3 }],
      [['get', 'a'], 0, { ok: true, key: 'a', value: 'MTI=', text: '12', createRevision: 2, modRevision: 3, version: 2 }],
      [['cas', 'a', 'x', '--revision', '2'], 1, { ok: false, outcome: 'Refused', reason: 'Conflict', item: { modRevision: 3 } }],
      [['cas', 'a', 'x', '--revision', '3'], 0, { ok: true, revision: 4 }],
      [['cas', 'b', 'x', '--revision', '0'], 0, { ok: true, revision: 5 }],
      [['get', '--prefix', ''], 0, { ok: true, revision: 5, more: false, items: [{ key: 'a' }, { key: 'b' }] }],
      [['get', 'a', '--revision', '3'], 0, { text: '12' }],
      [['get', 'a', '--revision', '99'], 1, { ok: false, reason: 'FutureRevision' }],
      [['del', 'a'], 0, { ok: true, deleted: 1, revision: 6 }],
      [['del', 'a'], 0, { ok: true, deleted: 0 }],
      [['get', 'a'], 4, { ok: false, outcome: 'Refused', reason: 'NotFound' }],
      [['put', '', 'x'], 1, { ok: false, outcome: 'Refused', reason: 'KeyEmpty' }],
      [['watch', '--from', '5', '--limit', '2'], 0, { ok: true, changes: 2, revision: 6 }],
      [['status'], 0, { ok: true, leader: expect.stringMatching(/^n[123]$/), servers: [{ id: 'n1' }, { id: 'n2' }, { id: 'n3' }] }],
      [['load', 'words.txt'], 0, { ok: true, keys: 2, retries: 0 }],
      [['get', 'ü'], 0, { text: '3', version: 1 }],
      [['load', 'unfit.txt'], 1, { ok: false, reason: 'UnfitLine', keys: 1 }],
      [['load', 'missing.txt'], 1, { ok: false, reason: 'Unreadable' }],
    ])
  }, 120_000)

  it('distinguish usage and unavailable, which need no server', async () => {
    await writeFile(join(cwd, 'words.txt'), 'a\n')
    await expectOutcomes([
      [['status', '--endpoints', '127.0.0.1:1'], 5, { ok: false, reason: 'Unavailable' }],
      [['put', 'a', '1', '--endpoints', '127.0.0.1:1', '--timeout-ms', '200'], 5, { ok: false, outcome: 'Refused', reason: 'Unavailable' }],
      [['watch', '--endpoints', '127.0.0.1:1', '--timeout-ms', '200'], 5, { ok: false, outcome: 'Refused', reason: 'Disconnected' }],
      [['watch', '--from', '7', '--endpoints', '127.0.0.1:1', '--timeout-ms', '200'], 5, { ok: false, reason: 'Disconnected' }],
      [['watch', '--limit', '0'], 2, { ok: false, outcome: 'Usage' }],
      [['get', '--prefix', '', '--limit', '0'], 2, { ok: false, outcome: 'Usage' }],
      [['load', 'words.txt', '--in-flight', '0'], 2, { ok: false, outcome: 'Usage' }],
      [['cas', 'a', 'x'], 2, { ok: false, outcome: 'Usage' }],
      [['cas', 'a', 'x', '--revision', 'one'], 2, { ok: false, outcome: 'Usage', message: '--revision is "one", not a whole number' }],
      [['put', 'a'], 2, { ok: false, outcome: 'Usage' }],
      [['putt', 'a'], 2, { ok: false, outcome: 'Usage', message: expect.stringContaining('Did you mean put?') }],
      [['get', 'a', '--endpoints', 'nowhere'], 2, { ok: false, outcome: 'Usage', reason: 'Configuration' }],
    ])
  }, 120_000)

  it('say 3 if the outcome is unknown: the answer was lost, and the put was done', async () => {
    await started(patient)
    const { servers, leader } = json(await rxraft('status', '--json')) as {
      readonly leader: string
      readonly servers: ReadonlyArray<{ readonly id: string; readonly endpoint: string }>
    }
    const { endpoint } = servers.find(({ id }) => id === leader)!

    // Forwards everything, and returns answers until it has done so once. Then it withholds them.
    let answered = 0
    const forgetful = createServer((req, res) => {
      const passed = request(`${endpoint}${req.url ?? ''}`, { method: req.method, headers: req.headers }, (answer) => {
        if (answered++ > 0) return answer.resume()
        res.writeHead(answer.statusCode ?? 0, answer.headers)
        return answer.pipe(res)
      })
      req.pipe(passed)
    })
    await once(forgetful.listen(0, '127.0.0.1'), 'listening')
    const { port } = forgetful.address() as AddressInfo
    const ran = await rxraft('put', 'schroedinger', 'cat', '--endpoints', `127.0.0.1:${port}`, '--timeout-ms', '5000', '--json')
    forgetful.closeAllConnections()
    forgetful.close()
    expect(ran).toMatchObject({ code: 3, stderr: expect.stringMatching(/^rxraft: .*\n$/) })
    expect(json(ran)).toMatchObject({ ok: false, outcome: 'Unknown' })
    expect((await rxraft('get', 'schroedinger')).stdout).toBe('cat')
  })
})
