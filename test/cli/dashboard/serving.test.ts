import { afterAll, afterEach, describe, expect, it, jest } from '@jest/globals'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { type IncomingMessage, request, type RequestOptions } from 'node:http'
import { json } from 'node:stream/consumers'
import { serialize } from 'node:v8'
import { exhaustMap, filter, firstValueFrom, timer } from 'rxjs'
import { scanMachine, utf8 } from '../../../streams/index.js'
import { openRaft } from '../../../streams/node.js'
import { freePorts } from '../../e2e/processes.js'
import { box, peersAt, Site, start, until } from '../replicas/site.js'

jest.setTimeout(90_000)
const site = new Site()
const running: ReturnType<typeof start>[] = []
afterEach(() => running.splice(0).forEach(({ interrupt$ }) => interrupt$.next('SIGINT')))
afterAll(() => site.close())

const saying = (text: string) => expect.stringContaining(text)
const token = 'the-token-of-the-dashboard'
const tokenFile = site.file('token', `${token}\r\n`)

const open = async (flags: string, env = {}) => {
  const command = start(env, `dashboard --port 0 --token-file ${tokenFile} ${flags}`)
  running.push(command)
  await until(() => command.printed.out !== '')
  const [url] = /http\S+/.exec(command.printed.out)!
  const get = async (path: string, headers = {}, options: RequestOptions = {}) => {
    const asking = request(`${url}api/${path}`, { ...options, agent: false, headers: { authorization: `Bearer ${token}`, ...headers } })
    const [response] = (await once(asking.end(), 'response')) as [IncomingMessage]
    return { status: response.statusCode, ...((await json(response)) as object) }
  }
  const poll = (path: string, pattern: RegExp, act = (): unknown => null) =>
    firstValueFrom(
      timer(0, 100).pipe(
        exhaustMap(async () => (await Promise.all([get(path), act()]))[0]),
        filter((answer) => pattern.test(JSON.stringify(answer))),
      ),
    )
  const read = (...path: ReadonlyArray<string>) => poll(`state?path=${encodeURIComponent(JSON.stringify(path))}`, /^{"status":(?!503)/)
  return { url, get, poll, read, printed: command.printed }
}

const { data } = site.optionsOf('dev')
const store = await site.open('dev', { peers: 'local', data })

/** Matches a time in this range. */
const between = (fromMs: number, untilMs: number) => ({ asymmetricMatch: (at: number) => fromMs <= at && at <= untilMs })

describe('rxraft dashboard', () => {
  it('has its page in the package, which leaves other pages out', () => {
    expect(JSON.parse(readFileSync('package.json', 'utf8'))).toHaveProperty('files', expect.arrayContaining(['dist/web/store']))
  })

  it('admits only reads with its token, from its own page, on loopback', async () => {
    const { url, get, printed } = await open(`--data ${data} --host-names ops.example.org`, { RXRAFT_LISTEN: '127.0.0.2' })
    expect(url).toMatch(/^http:\/\/127\.0\.0\.1:\d+\/$/)
    for (const route of ['overview', 'commands', 'state', 'history']) {
      expect(await get(`${route}?token=${token}`, { authorization: 'Bearer other' })).toHaveProperty('status', 401)
      expect(await get(route, {}, { method: 'POST' })).toHaveProperty('status', 405)
      expect(await get(route, { host: 'other.example.org' })).toHaveProperty('error.tag', 'UnknownHost')
      expect(await get(route, { origin: 'https://other.example.org' })).toHaveProperty('error.tag', 'ForeignOrigin')
    }
    expect(await get('overview', { host: 'ops.example.org', origin: 'https://ops.example.org' })).toHaveProperty('status', 200)
    expect(await get('state?path=[1')).toMatchObject({ status: 400, error: { message: saying('a list of keys') } })
    expect(await get('history')).toHaveProperty('error.tag', 'NoArchive')
    await get('state?path=["box","\\u009b\\n"]', { 'x-forwarded-user': 'ann' })
    expect(printed.err).toMatch(/^\S+ 127.0.0.1 for "ann" reads {"path":\["box",[ -~]*\n$/m)
    expect(printed.out + printed.err).not.toContain(token)
  })

  it.each([
    ['--listen 0.0.0.0', '--insecure'],
    ['--history h', '--archive'],
    [`--archive ${site.root}/none`, 'no directory'],
    [`--token-file ${site.file('short', 'short')}`, '16 to'],
    [`--token-file ${tokenFile}`, "the cluster's secret"],
  ])('refuses a mistake in its options: case %#', async (flags, text) => {
    expect(await start({ RXRAFT_SECRET: token.repeat(2) }, `dashboard ${flags}`).ended).toMatchObject({ code: 2, message: saying(text) })
  })

  it('serves many tabs, although a replica admits eight callers', async () => {
    const { get, poll, printed } = await open(`--data ${data} --payloads`)
    const tabs = Array.from({ length: 20 })
    await Promise.all(tabs.map(() => get('commands')))
    await poll('commands', /"payload":"7"/, () => store.dispatch(box.noted(7)).result())
    for (const answer of await Promise.all(tabs.map(() => get('state')))) expect(answer).not.toHaveProperty('error.tag', 'Overloaded')
    expect(await start({}, `state box note --data ${data}`).ended).toMatchObject({ value: 7 })
    expect(printed.err).toContain('follows the commands')
  })

  it('shows the last error of a reducer from before its start, once', async () => {
    const fromMs = Date.now()
    for (const user of ['ann', 'ben']) await expect(store.dispatch(box.noted('bug'), { user }).result()).rejects.toThrow('a bug')
    const at = between(fromMs, Date.now())
    const { poll } = await open(`--data ${data}`)
    expect(await poll('commands?filter=threw', /a bug/)).toMatchObject({ items: [{ type: 'box/noted', user: 'ben', at }] })
  })

  it('shortens large values and changes, and takes no key of a user for a mark', async () => {
    const { read, poll } = await open(`--data ${data}`)
    const note = { list: Array.from({ length: 2_000 }, (_, i) => i), $large: true, odd: { $more: 1, 'a\nb': 2 } }
    await store.dispatch(box.noted(note)).result()
    expect(await read()).toMatchObject({ tables: [{ path: ['box', 'bookings'], indexes: ['owner,seat', 'seat'] }] })
    expect(await read('box', 'note')).toHaveProperty('fields', [
      ['list', 'a large value'],
      ['$large', 'true'],
      ['odd', saying('"a\\nb":2')],
    ])
    expect(await read('box', 'note', 'odd')).toMatchObject({
      more: 0,
      fields: [
        ['$more', '1'],
        ['a\nb', '2'],
      ],
    })
    expect(await read('box', 'note', 'list')).toMatchObject({ more: 1_500, fields: { length: 500 } })
    let round = 0
    await poll('commands', /"changeCount":null/, () => store.dispatch(box.noted(String(round++ % 10).repeat(300_000))).result())
  })

  it('finds a local replica again after its restart', async () => {
    const { poll } = await open(`--data ${data}`)
    store.close()
    await poll('overview', /Unknown/)
    await firstValueFrom(store.stopped$)
    await site.open('dev', { peers: 'local', data })
    expect(await poll('overview', /Healthy/)).toMatchObject({ members: [{ id: 'dev' }] })
  })

  it('goes on when the only named replica dies, and refuses a wrong secret', async () => {
    const [ports, secret] = [await freePorts(3), 's'.repeat(32)]
    const [first, second] = await Promise.all(['n1', 'n2', 'n3'].map((id) => site.open(id, { peers: peersAt(ports), secret })))
    await first!.dispatch(box.noted(1)).result()
    const flags = `--replicas 127.0.0.1:${ports[0]}`
    expect(await start({ RXRAFT_SECRET: 't'.repeat(32) }, `dashboard --port 0 ${flags}`).ended).toMatchObject({ reason: 'Denied' })
    const { poll } = await open(flags, { RXRAFT_SECRET: secret })
    await poll('overview', /Healthy/)
    first!.kill()
    expect(await poll('overview', /Degraded.*n1 does not answer/)).toMatchObject({ members: [{ id: 'n1', figures: null }, {}, {}] })
    await poll('commands?filter=zoe', /zoe/, () => second!.dispatch(box.noted(2), { user: 'zoe' }).result())
  })
})

describe('a replica of openRaft', () => {
  it('shows the state of its scanMachine, in `rxraft state` and in the dashboard', async () => {
    const options = site.optionsOf('sum')
    const server = await openRaft({ ...options, peers: 'local', stateMachine: scanMachine((sum: number, n: number) => sum + n, 0) })
    site.opened.push(server)
    await server.propose(42).result()
    expect(await start({}, `state --data ${options.data}`).ended).toMatchObject({ code: 0, out: '42\n' })
    const { read, poll } = await open(`--data ${options.data}`)
    expect(await poll('overview', /Healthy/)).toMatchObject({ store: null, members: [{ figures: { role: 'Leader' } }] })
    expect(await read()).toMatchObject({ text: '42' })
    await poll('commands', /"outcome":"applied"/, () => server.propose(1).result())
  })

  it('shows the last error of its reducer from before the start of the dashboard', async () => {
    const options = site.optionsOf('throwing')
    const server = await openRaft({
      ...options,
      peers: 'local',
      stateMachine: scanMachine((_: number, text: string) => JSON.parse(text) as number, 0),
    })
    site.opened.push(server)
    const fromMs = Date.now()
    await expect(server.propose('{').result()).rejects.toThrow('JSON')
    const at = between(fromMs, Date.now())
    const { poll } = await open(`--data ${options.data}`)
    expect(await poll('commands', /JSON/)).toMatchObject({ items: [{ outcome: 'threw', at }] })
  })

  it('goes on, and is followed, after a throw at a command that cannot be shown', async () => {
    const options = site.optionsOf('unshowable')
    const unshowable = { toJSON: () => JSON.parse('{') as unknown }
    const codec = { encode: () => Uint8Array.of(1), decode: () => unshowable }
    const reduce = (_: number, { toJSON }: typeof unshowable) => toJSON() as number
    const server = await openRaft({ ...options, peers: 'local', codec, stateMachine: scanMachine(reduce, 0) })
    site.opened.push(server)
    await expect(server.propose(unshowable).result()).rejects.toThrow('JSON')
    const { poll } = await open(`--data ${options.data}`)
    await poll('commands', /"problem":null/)
  })

  it('shows the values that only its codec can write', async () => {
    const options = site.optionsOf('odd')
    const seed = () => ({
      users: new Map([['ann', { tags: new Set([1n]), at: new Date(0) }]]),
      pairs: new Map([[[1], NaN]]),
      none: undefined,
    })
    const codec = { encode: serialize, decode: seed }
    site.opened.push(await openRaft({ ...options, peers: 'local', stateMachine: scanMachine((state) => state, seed(), { codec }) }))
    const value = { users: { ann: { tags: ['1'], at: '1970-01-01T00:00:00.000Z' } }, pairs: [[[1], 'NaN']], none: null }
    expect(await start({}, `state --data ${options.data}`).ended).toMatchObject({ value })
    expect(await start({}, `state users ann tags 0 --stale --data ${options.data}`).ended).toMatchObject({ value: '1' })
    expect(await start({}, `state users bob --data ${options.data}`).ended).toMatchObject({ code: 4 })
  })

  it('says that another state machine shows no state', async () => {
    const options = site.optionsOf('own')
    site.opened.push(await openRaft({ ...options, peers: 'local', codec: utf8 }))
    expect(await (await open(`--data ${options.data}`)).read()).toMatchObject({ error: { message: saying('show no state') } })
  })
})
