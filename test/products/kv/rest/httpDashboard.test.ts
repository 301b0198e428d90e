import { afterAll, afterEach, describe, expect, it } from '@jest/globals'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { BehaviorSubject } from 'rxjs'
import type { KvUser } from '../../../../streams/products/kv/auth/access.js'
import type { Dashboard } from '../../../../streams/products/kv/dashboard/state.js'
import { folderAbove, pagesOf } from '../../../../streams/products/kv/rest/pages.js'
import { type ServerSentEvent, sseReader } from '../../../../streams/base/http/sse.js'
import { heard } from '../../../../web/dashboard/heard.js'
import { errorOf, httpCluster, type HttpCluster } from './httpCluster.js'

let cleanUp: (() => void)[] = []
afterEach(() => {
  for (const clean of cleanUp) clean()
  cleanUp = []
})

const started = async (...options: Parameters<typeof httpCluster>): Promise<HttpCluster> => {
  const cluster = await httpCluster(...options)
  cleanUp.push(() => cluster.close())
  await cluster.leader()
  return cluster
}

/** The events of `/v1/dashboard`, one at a time; null at the end. */
const following = async (cluster: HttpCluster, id: string, headers: Readonly<Record<string, string>> = {}) => {
  const leaving = new AbortController()
  cleanUp.push(() => leaving.abort())
  const response = await fetch(`${cluster.urlOf(id)}/v1/dashboard`, { headers, signal: leaving.signal })
  const read = sseReader(1 << 20)
  const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader()
  const events: ServerSentEvent[] = []
  const next = async (): Promise<ServerSentEvent | null> => {
    while (events.length === 0) {
      const { done, value } = await reader.read()
      if (done) return null
      events.push(...read(value))
    }
    return events.shift()!
  }
  let dashboard: Dashboard | null = null
  /** Reads on until the dashboard is so. */
  const until = async (
    is: (dashboard: Dashboard, id: string) => boolean,
  ): Promise<{ readonly dashboard: Dashboard; readonly id: string }> => {
    for (;;) {
      const event = await next()
      if (event === null) throw new Error('the stream has ended')
      dashboard = heard(dashboard, event)
      if (dashboard !== null && is(dashboard, event.id!)) return { dashboard, id: event.id! }
    }
  }
  return { next, until }
}

describe('GET /v1/dashboard', () => {
  it('notifies any server’s clients who leads, who lacks how much, and what the store holds', async () => {
    const cluster = await started()
    const leader = await cluster.leader()
    const follower = [...cluster.servers.keys()].find((id) => id !== leader)!
    await cluster.ask('n1', { method: 'PUT', path: '/v1/kv/a', body: 'v' })
    const { until } = await following(cluster, follower)
    const { dashboard } = await until(({ members }) => members.every(({ figures }) => figures?.keys === 1 && figures.leader === leader))
    expect(dashboard).toMatchObject({ server: follower, members: [{ id: 'n1' }, { id: 'n2' }, { id: 'n3' }] })
    const { figures } = dashboard.members.find(({ id }) => id === leader)!
    expect(figures).toMatchObject({ role: 'Leader', followers: [{ behind: expect.any(Number) }, { behind: expect.any(Number) }] })
    expect(figures!.commit.count).toBeGreaterThan(0)
    expect(dashboard.notes.map(({ text }) => text)).toContainEqual(expect.stringContaining(`follows ${leader}`))
  })

  it('sends patches, which lead to the state that a new client gets', async () => {
    const cluster = await started()
    const old = await following(cluster, 'n1')
    const { id: seen } = await old.until(() => true)
    const fresh = await (await following(cluster, 'n1')).until(() => true)
    expect(fresh.id).not.toBe(seen)
    expect(await old.until((_, id) => id === fresh.id)).toEqual(fresh)
    // A client that comes back gets only what it has missed.
    const resumed = await (await following(cluster, 'n1', { 'last-event-id': seen })).next()
    expect(resumed).toMatchObject({ event: 'patches' })
  })

  it('shows a server that was killed as silent, and the next leader', async () => {
    const cluster = await started()
    const leader = await cluster.leader()
    const follower = [...cluster.servers.keys()].find((id) => id !== leader)!
    const { until } = await following(cluster, follower)
    cluster.servers.get(leader)!.kill()
    const { dashboard } = await until(({ members }) => members.some(({ id, figures }) => id !== leader && figures?.role === 'Leader'))
    expect(dashboard.members.find(({ id }) => id === leader)).toMatchObject({ figures: null })
  })

  it('needs the right to read, and ends when the user loses it', async () => {
    const ada: KvUser = { name: 'ada', token: 'token-of-ada', may: ['read'] }
    const bob: KvUser = { name: 'bob', token: 'token-of-bob', may: ['write'] }
    const users = new BehaviorSubject<ReadonlyArray<KvUser>>([ada, bob])
    const cluster = await started({ users })
    const asked = (token: string) => ({ path: '/v1/dashboard', headers: { authorization: `Bearer ${token}` } })
    expect(await cluster.ask('n1', { path: '/v1/dashboard' })).toMatchObject({ status: 401 })
    expect(await cluster.ask('n1', asked(bob.token))).toMatchObject({ status: 403 })
    const stream = await following(cluster, 'n1', asked(ada.token).headers)
    // The other servers are asked in her name.
    await stream.until(({ members }) => members.length === 3 && members.every(({ figures }) => figures !== null))
    users.next([bob])
    let last: ServerSentEvent | null
    do last = await stream.next()
    while (last !== null)
    expect(await cluster.ask('n1', asked(ada.token))).toMatchObject({ status: 401 })
  })

  it('has at most 32 clients at a time', async () => {
    const cluster = await started()
    const head = { method: 'HEAD', path: '/v1/dashboard' }
    expect(await cluster.ask('n1', head)).toMatchObject({ status: 200, text: '', headers: { 'content-type': 'text/event-stream' } })
    await Promise.all(Array.from({ length: 32 }, () => following(cluster, 'n1')))
    const refused = await cluster.ask('n1', { path: '/v1/dashboard' })
    expect(refused).toMatchObject({ status: 429, headers: { 'retry-after': '1' } })
    expect(errorOf(refused)).toMatchObject({ tag: 'Overloaded' })
  })

  it('is not there with `dashboard: false`, and neither is the page', async () => {
    const cluster = await started({ dashboard: false })
    const answers = await Promise.all(['/v1/dashboard', '/', '/main.js'].map((path) => cluster.ask('n1', { path })))
    expect(answers.map(errorOf)).toEqual(
      answers.map(() => expect.objectContaining({ tag: 'NoSuchPath', message: expect.stringContaining('no such path') })),
    )
  })
})

describe('the files of the dashboard', () => {
  const folder = mkdtempSync(join(tmpdir(), 'rxraft-pages-'))
  writeFileSync(join(folder, 'main.js'), 'run()')
  const page = pagesOf(folder)
  afterAll(() => rmSync(folder, { recursive: true, force: true }))

  it('come with a policy that allows only them, and are sent again only if they changed', () => {
    const first = page('main.js', { headers: {} })
    expect(first).toMatchObject({ status: 200, body: Buffer.from('run()') })
    expect(first.headers).toMatchObject({
      'content-type': 'text/javascript; charset=utf-8',
      'cache-control': 'no-cache',
      'content-security-policy': expect.stringContaining("default-src 'none'; script-src 'self'"),
    })
    expect(page('main.js', { headers: { 'if-none-match': first.headers['etag'] } })).toMatchObject({ status: 304, body: '' })
    expect(page('main.js', { headers: { 'if-none-match': '"another"' } })).toMatchObject({ status: 200 })
  })

  it('are found above the module that sends them', () => {
    const inside = join(folder, 'dist', 'esm', 'http')
    mkdirSync(inside, { recursive: true })
    expect(folderAbove(inside)).toBeNull()
    const built = join(folder, 'dist', 'web', 'dashboard')
    mkdirSync(built, { recursive: true })
    writeFileSync(join(built, 'main.js'), '')
    expect(folderAbove(inside)).toBe(built)
  })

  it('may be missing: then a sentence says so, as for any unknown path', async () => {
    const missing = { status: 404, body: expect.stringContaining('NoSuchPath') }
    expect(pagesOf(null)('index.html', { headers: {} })).toMatchObject(missing)
    expect(page('main.css', { headers: {} })).toMatchObject(missing)
    const cluster = await started()
    expect(await cluster.ask('n1', { path: '/' })).toMatchObject({ status: 404 })
    expect(await cluster.ask('n1', { method: 'POST', path: '/' })).toMatchObject({ status: 405, headers: { allow: 'GET, HEAD' } })
  })
})
