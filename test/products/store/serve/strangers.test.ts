import { afterEach, describe, expect, it } from '@jest/globals'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { defaultLimits } from '../../../../src/products/kv/limits.js'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import { record } from '../../kv/server/cluster.js'
import { counter, todos } from '../cluster.js'
import { servedCluster, until } from './cluster.js'
import { hello, stranger } from './sockets.js'
import { ignoreStalls } from '../../../stalls.js'

ignoreStalls()

let lifetime = { unsubscribe: (): void => undefined }
afterEach(() => lifetime.unsubscribe())

const serverWith = async (options: Parameters<typeof servedCluster>[1] = {}) => {
  const cluster = servedCluster(['n1'], options)
  lifetime = cluster.lifetime
  return { ...cluster, ...(await cluster.start('n1')) }
}

const register = { _tag: 'Propose', isRetry: false, proof: null, entry: { _tag: 'Register' } }
const reduce = (session: unknown, proof: unknown, ...commands: unknown[]) => ({
  _tag: 'Propose',
  isRetry: false,
  proof,
  entry: { _tag: 'Reduce', session, serial: 0, commands },
})

/** A page that is let in, with a session of its own. */
const registered = async (url: string) => {
  const page = await stranger(url)
  page.say(hello)
  await page.next('Welcome')
  page.say(register)
  const { result } = (await page.next('Answer')) as { result: { session: number; proof: string } }
  return { ...page, ...result }
}

describe('who is let in', () => {
  it('a page whose token the function takes; another is refused, and tries again with a new one', async () => {
    const { connect, store } = await serverWith({
      authenticate: async (token) => {
        if (token === 'broken') throw new Error('the table of tokens is locked')
        return Promise.resolve(token === 'right')
      },
    })
    const tokens = ['wrong', 'broken', 'right']
    const page = connect({ token: () => tokens.shift()! })
    const { values } = record(page.connection$)
    await store.dispatch(counter.added(1)).result()
    await until(page.state$, (state) => state.counter === 1)
    const refused = { _tag: 'Waiting', reason: 'The server refused the token.' }
    expect(values.map((now) => (now._tag === 'Waiting' ? now : now._tag))).toEqual([
      'Connecting',
      refused,
      'Connecting',
      refused,
      'Connecting',
      'Following',
    ])
  })

  it('pages of the same host and port, programs, and the origins in the list', async () => {
    const { url } = await serverWith({ corsOrigins: ['https://app.example.org'] })
    const own = url.replace('ws:', 'http:')
    const opened = async (headers: Readonly<Record<string, string>>) => (await stranger(url, { headers })).socket.readyState === 1
    await expect(opened({})).resolves.toBe(true)
    await expect(opened({ origin: own })).resolves.toBe(true)
    await expect(opened({ origin: 'https://app.example.org' })).resolves.toBe(true)
    const refused = async (headers: Readonly<Record<string, string>>) => (await stranger(url, { headers })).closed
    const reason = 'Pages of this origin may not connect: serve the page from here, or add its origin to corsOrigins.'
    await expect(refused({ origin: 'https://evil.example.org' })).resolves.toEqual({ code: 4403, reason })
    await expect(refused({ origin: 'http://evil.example.org', host: 'evil.example.org' })).resolves.toEqual({
      code: 4403,
      reason: 'The server does not know itself by this host name: add it to hostNames.',
    })
  })

  it('pages at the path, if there is one', async () => {
    const { url } = await serverWith({ path: '/store' })
    expect((await stranger(`${url}/store`)).socket.readyState).toBe(1)
    expect((await stranger(url)).socket.readyState).toBe(3)
  })

  it('not more than `maxConnections`', async () => {
    const { url, connect } = await serverWith({ maxConnections: 1 })
    const first = await stranger(url)
    await expect((await stranger(url)).closed).resolves.toMatchObject({ code: 4429 })
    first.socket.terminate()
    await expect(until(connect().connection$, ({ _tag }) => _tag === 'Following')).resolves.toEqual({ _tag: 'Following', url })
  })

  it('not for long, if it sends no keep-alive', async () => {
    const scheduler = new VirtualScheduler()
    const { url } = await serverWith({ scheduler, heartbeatMs: 1_000 })
    const silent = await stranger(url)
    const deaf = await stranger(url, { autoPong: false })
    deaf.say(hello)
    const turns = setInterval(() => scheduler.runUntil(scheduler.now() + 10), 1)
    await Promise.all([silent.closed, deaf.closed])
    clearInterval(turns)
    expect(scheduler.now()).toBeGreaterThanOrEqual(2_000)
  })
})

it('a page whose server reaches no majority is sent to another one', async () => {
  const scheduler = new VirtualScheduler()
  const cluster = servedCluster(['n1', 'n2'], { scheduler })
  lifetime = cluster.lifetime
  const [n1, n2] = await cluster.startAll()
  const turns = setInterval(() => scheduler.runUntil(scheduler.now() + 10), 1)
  const page = await stranger(n1!.url)
  page.say(hello)
  await page.next('Welcome')
  n2!.kill()
  page.say(register)
  await expect(page.closed).resolves.toEqual({ code: 4503, reason: 'This server reaches no majority: ask another one.' })
  clearInterval(turns)
})

describe('a page that comes back', () => {
  /** A page that has the changes up to an entry. */
  const returned = async (url: string, has: unknown, session: number | null = null, proof: string | null = null) => {
    const page = await stranger(url)
    page.say({ ...hello, session, proof, has })
    return page
  }

  it('learns which of its commands are in the state', async () => {
    const { url } = await serverWith()
    const page = await registered(url)
    page.say(reduce(page.session, page.proof, counter.added(7)))
    await page.next('Answer')
    const again = await returned(url, null, page.session, page.proof)
    await expect(again.next('Snapshot')).resolves.toMatchObject({ reduced: { session: page.session, serial: 0 } })
  })

  it('gets the present state, not that of the page before it', async () => {
    const { url, store } = await serverWith()
    for (const n of [1, 2]) {
      const index = await store.dispatch(counter.added(n)).result()
      const page = await returned(url, null)
      await expect(page.next('Snapshot')).resolves.toMatchObject({ place: { index } })
      page.socket.terminate()
      await page.closed
    }
  })

  it('gets only what it lacks, also from a server that has read its log again', async () => {
    const { url, store, kill, start } = await serverWith()
    await store.dispatch(todos.added({ id: 'a', text: '' })).result()
    const { history, place } = await (await returned(url, null)).next('Snapshot')
    for (const id of ['b', 'c']) await store.dispatch(todos.added({ id, text: '' })).result()
    kill()
    const page = await returned((await start('n1')).url, { history, place })
    const ids: string[] = []
    while (ids.length < 2) {
      const { changes } = (await page.next('Changes')) as { changes: { patches: { value: { id: string } }[] }[] }
      for (const { patches } of changes) ids.push(patches.map(({ value }) => value.id).join())
    }
    expect(ids).toEqual(['b', 'c'])
  })

  it('to a server that is behind it waits for that, and gets no older state', async () => {
    const scheduler = new VirtualScheduler()
    const { url, store } = await serverWith({ scheduler })
    await store.dispatch(counter.added(1)).result()
    let stepMs = 1
    const turns = setInterval(() => scheduler.runUntil(scheduler.now() + stepMs), 1)
    const { history, place } = (await (await returned(url, null)).next('Snapshot')) as {
      history: string
      place: { index: number; term: number }
    }
    stepMs = 0 // From now on nothing can wait for a time.
    const page = await returned(url, { history, place: { ...place, index: place.index + 1 } })
    const heard: unknown[] = []
    page.socket.on('message', (data: Buffer) => heard.push((JSON.parse(data.toString()) as { _tag: string })._tag))
    page.socket.ping()
    await once(page.socket, 'pong')
    expect(heard).toEqual([])
    for (const n of [2, 3]) await store.dispatch(counter.added(n)).result()
    const { changes } = (await page.next('Changes')) as { changes: { place: { index: number } }[] }
    clearInterval(turns)
    expect(changes.map((change) => change.place.index)).toEqual([place.index + 2])
    expect(heard).toEqual(['Welcome', 'Changes'])
  })
})

describe('what a page sends', () => {
  const bad = { code: 4400, reason: 'The server cannot read what this page sent: load the page again.' }

  it.each([
    ['bytes', randomBytes(100)],
    ['no JSON', '{'],
    ['no message', null],
    ['deep JSON', '['.repeat(30_000)],
    ['a request before the greeting', register],
    ['another format', { ...hello, format: 2 }],
  ])('%s: the connection ends, and the server goes on', async (_, message) => {
    const { url, store } = await serverWith()
    const page = await stranger(url)
    page.socket.send(Buffer.isBuffer(message) ? message : typeof message === 'string' ? message : JSON.stringify(message))
    await expect(page.closed).resolves.toEqual(bad)
    await expect(store.dispatch(counter.added(1)).result()).resolves.toBeGreaterThan(0)
  })

  it.each([
    ['two greetings', [hello]],
    ['a request while another one is in flight', [register, register]],
    [
      'an entry that is not for pages',
      [{ _tag: 'Propose', isRetry: false, proof: null, entry: { _tag: 'Expire', unusedSince: 1_000, limit: 9 } }],
    ],
  ])('%s: the connection ends, and the server goes on', async (_, messages) => {
    const { url, store } = await serverWith()
    const page = await stranger(url)
    page.say(hello)
    await page.next('Welcome')
    messages.forEach(page.say)
    await expect(page.closed).resolves.toEqual(bad)
    await expect(store.dispatch(counter.added(1)).result()).resolves.toBeGreaterThan(0)
  })

  it('too much: the connection ends before it is read', async () => {
    const { url } = await serverWith({ maxMessageBytes: 2_000 })
    const page = await stranger(url)
    page.say('x'.repeat(2_001))
    await expect(page.closed).resolves.toMatchObject({ code: 1009 })
  })

  it.each([
    ['more commands than a batch may have', { commands: Array(defaultLimits.maxUnanswered + 1).fill(counter.added(1)) }],
    ['a number that no batch has', { serial: -1 }],
  ])('%s: the connection ends, and none is reduced', async (_, wrong) => {
    const { url, store } = await serverWith()
    const page = await registered(url)
    const request = reduce(page.session, page.proof, counter.added(1))
    page.say({ ...request, entry: { ...request.entry, ...wrong } })
    await expect(page.closed).resolves.toMatchObject({ code: 4400 })
    expect(store.getState().counter).toBe(0)
  })

  it('commands that no server could reduce: they are refused, and the session stays', async () => {
    const { url, store } = await serverWith()
    const page = await registered(url)
    const added = '{"type":"counter/added","payload":'
    for (const [command, message] of [
      ['{"type":"counter/gone"}', 'no slice of this store has such a reducer'],
      [`${added}"a"}`, 'number is a string'],
      [`${added}1e999}`, 'payload is Infinity'],
      [`${added}{"__proto__":1}}`, 'an object with the key __proto__'],
    ] as const) {
      page.say(JSON.stringify(reduce(page.session, page.proof, 0)).replace('[0]', `[${added}1},${command}]`))
      const { result: refused } = (await page.next('Answer')) as { result: unknown }
      expect(refused).toEqual({ _tag: 'Refused', at: 1, message: expect.stringContaining(message) })
    }
    page.say(reduce(page.session, page.proof, counter.added(7)))
    await page.next('Answer')
    expect(store.getState().counter).toBe(7)
  })

  it('another command under a number that was used: what became of it cannot be known', async () => {
    const { url, store } = await serverWith()
    const page = await registered(url)
    page.say(reduce(page.session, page.proof, counter.added(7)))
    await page.next('Answer')
    page.say(reduce(page.session, page.proof, counter.added(8)))
    await expect(page.next('Answer')).resolves.toMatchObject({ result: { _tag: 'UnknownSession', session: page.session }, isUnsure: true })
    expect(store.getState().counter).toBe(7)
  })

  it('the session of another page: it is unknown without its proof', async () => {
    const { url, store } = await serverWith()
    const [page, thief] = await Promise.all([registered(url), registered(url)])
    for (const proof of [null, '', `${page.proof.slice(0, -2)}xx`]) {
      thief.say(reduce(page.session, proof, counter.added(7)))
      await expect(thief.next('Answer')).resolves.toMatchObject({ result: { _tag: 'UnknownSession' }, isUnsure: false })
    }
    expect(store.getState().counter).toBe(0)
  })
})
