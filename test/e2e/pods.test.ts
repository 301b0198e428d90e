import { afterAll, expect, it } from '@jest/globals'
import { randomBytes, X509Certificate } from 'node:crypto'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { type Answer, StatefulSet } from './pods/statefulSet.js'
import { killAll, run } from './processes.js'

const scratch = mkdtempSync(join(tmpdir(), 'rxraft-pods-'))
afterAll(async () => {
  await killAll()
  rmSync(scratch, { recursive: true })
})

const demoteAfterMs = 5_000
const secret = randomBytes(32).toString('hex')

const rootWithSecret = (name: string): string => {
  mkdirSync(join(scratch, name, 'secrets', name), { recursive: true })
  writeFileSync(join(scratch, name, 'secrets', name, 'secret'), secret)
  return join(scratch, name)
}

type Get = (n: number, path: string) => Promise<Answer>

/** Starts the pods. They are live, and each names both ways, in its log and in its probe. */
const waitForOperator = async (set: StatefulSet, get: Get): Promise<void> => {
  await set.startAll()
  const bothWays = /no founder has data.*rxraft found --replicas \w+-0=.*rxraft restore/
  for (const [n, { running }] of set.pods) {
    await set.until(n, async () => bothWays.test((await get(n, '/readyz')).body))
    await running.says(bothWays)
  }
}

/** Founding, a wiped volume, new addresses for all, and 3 → 5 → 3. Returns what `path` has after each. */
const lifeOf = async (set: StatefulSet, get: Get, write: () => Promise<Answer>, path: string) => {
  const tolerates = (n: number, failures: number) =>
    set.until(n, async () => new RegExp(`^rxraft_failure_tolerance(\\{.*\\})? ${failures}$`, 'm').test((await get(n, '/metrics')).body))
  const read = async (n: number): Promise<string> => {
    let answer: Answer | undefined
    await set.until(n, async () => (answer = await get(n, path)).status === 200)
    return answer!.body.trim()
  }
  await waitForOperator(set, get)
  expect(await set.exec()).toContain('is founded')
  await set.scale()
  expect((await write()).status).toBeLessThan(300)
  expect(await set.exec()).toContain('Nothing was changed')

  await set.delete(1)
  set.wipe(1)
  await set.scale()
  await tolerates(1, 1)
  const afterWipe = await read(1)

  await set.scale(0)
  await set.scale()
  const afterMove = await read(2)

  await set.scale(5)
  await tolerates(4, 2)
  const atFifth = await read(4)
  await set.scale(3)
  // The tolerance is also 1 while one of the two still counts as answering, and a follower reports it late.
  await pause(demoteAfterMs)
  await tolerates(0, 1)
  await set.delete(2) // Two of five would be no majority.
  return [afterWipe, afterMove, atFifth, await read(0)]
}

it.concurrent(
  'the pods of examples/app need one command',
  async () => {
    const set = new StatefulSet('examples/app', rootWithSecret('app'))
    const ask = (n: number, path: string, method = 'GET') => set.ask(n, { path, port: path === '/' ? 'http' : 'metrics' }, { method })
    expect(await lifeOf(set, ask, () => ask(0, '/', 'POST'), '/')).toEqual(['1', '1', '1', '1'])
    await Promise.any([...set.pods.values()].map(({ running }) => running.says(/reports: 1/)))
    await set.scale(0)
    for (const n of [0, 1, 2]) set.wipe(n)
    await waitForOperator(set, ask)
  },
  180_000,
)

it.concurrent(
  'the pods of examples/service need one command, and only their probes need no certificate',
  async () => {
    const root = rootWithSecret('rxraft')
    const certs = join(root, 'secrets/rxraft-tls')
    const [, flags = ''] = /^# +rxraft cert certs (.*)$/m.exec(readFileSync('examples/service/kubernetes.yaml', 'utf8')) ?? []
    expect(await run(['cert', certs, ...flags.split(' ')], { cwd: root })).toMatchObject({ code: 0 })
    const [ca, cert, key] = ['ca.pem', 'rxraft.pem', 'rxraft.key'].map((name) => readFileSync(join(certs, name)))
    const client = { ca, cert, key, servername: 'rxraft', headers: { host: 'rxraft' }, rejectUnauthorized: true }
    const set = new StatefulSet('examples/service', root)
    const ask = (n: number, path: string, more = {}, port = 'http') => set.ask(n, { path, port, scheme: 'HTTPS' }, { ...client, ...more })
    // A client that follows the leader asks for the name of a pod.
    const pods = [0, 1, 2, 3, 4].map((n) => `rxraft-${n}.rxraft-peers`)
    expect(pods.map((name) => new X509Certificate(cert!).checkHost(name))).toEqual(pods)
    const write = () => ask(0, '/v1/kv/a', { method: 'PUT', body: 'kept' })
    expect(await lifeOf(set, ask, write, '/v1/kv/a')).toEqual(Array(4).fill(expect.stringContaining('kept')))
    expect((await ask(0, '/v3/kv/range', { method: 'POST', body: `{"key":"${btoa('a')}"}` }, 'etcd')).body).toContain(btoa('kept'))

    const bare = async (port: string, paths: string[]) =>
      Promise.all(paths.map(async (path) => (await set.ask(0, { path, port, scheme: 'HTTPS' })).status))
    expect(await bare('http', ['/livez', '/healthz', '/metrics', '/v1/kv/a', '/readyz/../v1/kv/a'])).toEqual([200, 403, 403, 403, 403])
    expect(await bare('etcd', ['/livez', '/metrics', '/version'])).toEqual([200, 403, 403])
    const status = await ask(0, '/v1/status')
    expect(JSON.stringify([status, await set.pods.get(0)!.running.kill('SIGTERM')])).not.toContain(secret)
  },
  180_000,
)
