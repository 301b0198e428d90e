import { describe, expect, it } from '@jest/globals'
import { z } from 'zod'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import { connectStore, slice } from '../../../../streams/store.js'
import { where } from '../../../../streams/ws.js'
import { record } from '../../kv/server/cluster.js'
import { access, app, notes, textsOf, wireTap } from './app.js'
import { until } from './cluster.js'
import { hello, stranger } from './sockets.js'

const isReduce = (text: string): boolean => text.includes('"Reduce"')

describe('a view', () => {
  it('is all that a page gets: in its snapshot, its patches, an error and a new connection', async () => {
    const { open, store, warnings } = await app({}, ['n1'], { key: 'the same in each run' })
    const ann = open('ann')
    await ann.dispatch(notes.added('secret 1')).result()
    const ben = open('ben')
    await ben.dispatch(notes.added('mine')).result()
    await ann.dispatch(notes.added('secret 2')).result()
    await expect(ben.dispatch(notes.failed()).result()).rejects.toMatchObject({ reason: { _tag: 'Threw' } })
    ben.tap.cut()
    await ann.dispatch(notes.added('secret 3')).result()
    await expect(ben.dispatch(notes.shared({ text: 'secret 1', readers: ['ben'] })).outcome()).resolves.toMatchObject({
      reason: 'not yours',
    })
    expect(ben.getState().notes).toEqual([{ text: 'mine', owner: 'ben', readers: [] }])
    expect(ben.tap.heard).not.toMatch(/secret|ann|only-for-servers/)
    expect(store.getState().notes).toHaveLength(4)
    expect(warnings).toEqual([expect.stringMatching(/^The reducer notes\/failed has thrown.*secret/)])
  })

  it('grows and shrinks on an open connection', async () => {
    const { open } = await app()
    const [ann, ben] = [open('ann'), open('ben')]
    await ben.is('Following')
    ann.dispatch(notes.added('ours'))
    await expect(ann.dispatch(notes.shared({ text: 'ours', readers: ['ben'] })).outcome()).resolves.toMatchObject({ answer: 1 })
    await ben.shows('ours')
    ann.dispatch(notes.shared({ text: 'ours', readers: [] }))
    await ben.shows()
    expect(ben.tap.said).toHaveLength(1)
  })

  it('differs for two tokens of one user that differ only in an Instant', async () => {
    const { open, store } = await app({
      authenticate: (token) => ({
        id: 'ann',
        paid: new Map([['notes', { until: Temporal.Instant.fromEpochMilliseconds(Number(token)) }]]),
      }),
      view: (state, user) => {
        const { paid } = user as never as { paid: Map<string, { until: Temporal.Instant }> }
        return { notes: state.notes.slice(0, paid.get('notes')!.until.epochMilliseconds) }
      },
    })
    const short = open('1')
    await short.is('Following')
    const long = open('2')
    await long.is('Following')
    for (const text of ['free', 'secret']) await store.dispatch(notes.added(text)).result()
    await long.shows('free', 'secret')
    await short.dispatch(notes.added('last')).result()
    expect(textsOf(short.getState())).toEqual(['free'])
    expect(short.tap.heard).not.toContain('secret')
  })

  it('that throws ends the pages of its user, is reported, and says nothing to them', async () => {
    const view: typeof access.view & {} = (state, user, context) => {
      if (user!.id === 'ben' && state.notes.length > 0) throw new Error(`cannot show\n${state.notes[0]!.text}`)
      return access.view!(state, user, context)
    }
    const { open, warnings } = await app({ view })
    const [ann, ben] = [open('ann'), open('ben')]
    await ben.is('Following')
    const ended = ben.is('Waiting')
    await ann.dispatch(notes.added('secret')).result()
    await expect(ended).resolves.toMatchObject({ reason: 'The server failed at this page, and its log says why.' })
    expect(warnings[0]).toMatch(/^`view` has failed.*cannot show secret/)
    expect([ben.tap.heard.includes('secret'), ann.connection.getState()._tag]).toEqual([false, 'Following'])
  })

  it('is narrowed to the slices that a page names, also without users', async () => {
    const { url, store } = await app({ authenticate: () => true, view: undefined as never })
    const tap = wireTap()
    const page = connectStore({ url, webSocket: tap.webSocket, slices: { other: slice({ name: 'other', initial: 0, reducers: {} }) } })
    await until(page.connection$, ({ _tag }) => _tag === 'Following')
    const heard = new Promise((resolve) => (tap.losesHeard = (text) => (text.includes('Changes') && resolve(null), false)))
    store.dispatch(notes.added('secret'))
    await heard
    page.close()
    expect(tap.heard).not.toMatch(/secret|only-for-servers/)
  })
})

describe('a command of a user', () => {
  it('is judged by the output of its schema, and the others in its batch go on', async () => {
    const { open, warnings } = await app({
      mayDispatch: ({ payload }) => {
        if (payload === 'bug') throw new Error('secret')
        return payload === 'later' ? (Promise.resolve(true) as never) : payload === 'rude' ? 'Be polite.' : payload !== 'no'
      },
    })
    const ann = open('ann')
    const ends = ['a', ' rude ', 'no', 'bug', 'later', 'b'].map((text) => record(ann.dispatch(notes.added(text))).values)
    await ann.shows('a', 'b')
    expect(ends.slice(1, 5).flat()).toEqual(
      [/^Be polite/, /may not dispatch/, /failed to check/, /failed to check/].map((message) => ({
        _tag: 'Refused',
        message: expect.stringMatching(message),
      })),
    )
    expect([ann.tap.heard.includes('secret'), warnings.length]).toEqual([false, 2])
  })

  it('goes in a later batch if the users that the server adds make its batch too long', async () => {
    const { open } = await app({}, ['n1'], { maxCommandBytes: 2_048 })
    const page = open('a'.repeat(200))
    const texts = Array.from({ length: 30 }, (_, i) => `note ${i}`)
    await Promise.all(texts.map((text) => page.dispatch(notes.added(text)).result()))
    expect(textsOf(page.getState())).toEqual(texts)
  })

  it('is checked by the schema at the server, whatever the page has done', async () => {
    const { open, store } = await app()
    const lax = slice({ name: 'notes', initial: [], reducers: (reducer) => ({ added: reducer(z.unknown(), () => undefined) }) })
    const ann = open('ann', { slices: { notes: lax } as never })
    await expect(ann.dispatch(lax.added(7)).result()).rejects.toMatchObject({ reason: { _tag: 'Refused' }, mayBeApplied: false })
    await ann.dispatch(lax.added(' a ')).result()
    expect(textsOf(store.getState())).toEqual(['a'])
  })

  it('that is aborted after it was sent may be applied, and one that still waited is not', async () => {
    const { open, store } = await app()
    const ann = open('ann')
    const controller = new AbortController()
    const add = (text: string) => ann.dispatch(notes.added(text), { signal: controller.signal })
    ann.tap.losesSaid = (text) => (ann.tap.isOffline = isReduce(text))
    const sent = add('sent')
    await ann.is('Waiting')
    const waiting = add('waiting')
    controller.abort()
    await expect(sent.result()).rejects.toMatchObject({ mayBeApplied: true })
    await expect(waiting.result()).rejects.toMatchObject({ mayBeApplied: false })
    Object.assign(ann.tap, { isOffline: false, losesSaid: () => false })
    await ann.dispatch(notes.added('last')).result()
    expect(textsOf(store.getState())).toEqual(['sent', 'last'])
  })

  it('has the user of its connection, and no session of another user', async () => {
    const { open, url, store } = await app()
    const ann = open('ann')
    await ann.dispatch(notes.added('secret')).result()
    const { proof, entry } = JSON.parse(ann.tap.said.find(isReduce)!) as { proof: string; entry: { session: number } }
    const { history, place } = JSON.parse(/\{"_tag":"Snapshot".*?"parts":\d+\}/.exec(ann.tap.heard)![0]) as Record<string, unknown>
    const ben = await stranger(url)
    ben.say({ ...hello, token: 'ben', session: entry.session, proof, has: { history, place } })
    await expect(ben.next('Snapshot')).resolves.toMatchObject({ reduced: null })
    ben.say({ _tag: 'Propose', isRetry: false, proof, entry })
    await expect(ben.next('Answer')).resolves.toMatchObject({ result: { _tag: 'UnknownSession' } })
    ben.say({ _tag: 'Propose', isRetry: false, proof: null, entry: { _tag: 'Register' } })
    const own = (await ben.next('Answer'))['result'] as { session: number; proof: string }
    const commands = [{ ...notes.added('forged'), user: 'ann' }]
    ben.say({ _tag: 'Propose', isRetry: false, proof: own.proof, entry: { _tag: 'Reduce', session: own.session, serial: 0, commands } })
    await ben.next('Answer')
    expect(store.getState().notes.at(-1)).toMatchObject({ text: 'forged', owner: 'ben' })
  })

  it('gets its first answer from another server, whatever the schema and the rule say by then', async () => {
    let isAllowed = true
    const { open, store } = await app({ mayDispatch: () => isAllowed }, ['n1', 'n2'])
    const ann = open('ann')
    const first = await ann.is('Following')
    ann.tap.losesHeard = (text) => text.includes('"Reduced"') && isAllowed && !(isAllowed = false)
    const outcome = await ann.dispatch(notes.stamped(null)).outcome()
    expect(ann.connection.getState()).not.toEqual(first)
    expect(ann.tap.said.filter(isReduce)).toHaveLength(2)
    expect([outcome.answer]).toEqual(await store.read(textsOf))
  })

  it('is never sent as the next user, who does not see the former state either', async () => {
    const { open, store } = await app()
    let token = 'ann'
    const page = open(() => token)
    await page.dispatch(notes.added('secret')).result()
    page.tap.losesSaid = (text) => isReduce(text) && Boolean((token = 'ben'))
    const sent = record(page.dispatch(notes.added('sent'))).values
    await page.is('Waiting')
    const waiting = record(page.dispatch(notes.added('waiting'))).values
    page.tap.losesSaid = () => false
    await until(page.status$, ({ user }) => user === 'ben')
    expect(page.optimistic.getState().notes).toEqual([])
    await page.dispatch(notes.added('mine')).result()
    expect([...sent, ...waiting]).toEqual([{ _tag: 'Indeterminate' }, { _tag: 'Refused', message: 'The page has another user now.' }])
    expect(textsOf(store.getState())).toEqual(['secret', 'mine'])
  })

  it('shows at once with its user, and one emission replaces it', async () => {
    const { open } = await app()
    const ann = open('ann')
    await ann.is('Following')
    const { values } = record(ann.optimistic$)
    await ann.dispatch(notes.added('a')).result()
    const note = { text: 'a', owner: 'ann', readers: [] }
    expect(values.map((state) => state.notes)).toEqual([[], [note], [note]])
  })
})

describe('a token', () => {
  it.each([
    ['no view', { view: undefined as never }, 'give `serveStore` a `view` and `mayDispatch`'],
    ['no rule', { mayDispatch: undefined as never }, 'give `serveStore` a `view` and `mayDispatch`'],
    ['a user without an id', { authenticate: () => ({ name: 'ann' }) as never }, 'id: must be the id of a user'],
    ['an end in seconds', { authenticate: () => ({ id: 'ann', expiresAt: 2e9 }) }, 'milliseconds'],
  ])('is refused by a server with %s, which says so', async (_, options, warning) => {
    const { open, warnings } = await app(options)
    const ann = open('ann')
    await expect(ann.is('Waiting')).resolves.toMatchObject({ reason: 'The server refused the token.' })
    expect([ann.tap.heard, warnings]).toEqual(['', [expect.stringContaining(warning)]])
  })

  /** A server whose time the test moves. */
  const timed = async (options: typeof access) => {
    const scheduler = new VirtualScheduler()
    const made = await app({ ...options, scheduler, heartbeatMs: 1e9 })
    const turning = async <T>(promise: Promise<T>): Promise<T> => {
      const turns = setInterval(() => scheduler.runUntil(scheduler.now()), 1)
      return promise.finally(() => clearInterval(turns))
    }
    return { ...made, scheduler, turning }
  }

  it('ends at its time, and the page comes back with a new one', async () => {
    const { open, scheduler, turning } = await timed({ authenticate: (token) => ({ id: 'ann', expiresAt: Number(token) }) })
    const tokens = ['500', '900']
    const ann = open(() => tokens.shift()!)
    await turning(ann.is('Following'))
    scheduler.runUntil(500)
    await expect(ann.is('Waiting')).resolves.toMatchObject({ reason: 'The token has ended.' })
    await turning(ann.is('Following'))
    expect(tokens).toEqual([])
  })

  it.each([
    ['a Date', (ms: number) => new Date(ms)],
    ['an Instant', (ms: number) => Temporal.Instant.fromEpochMilliseconds(ms)],
  ])('may give its end as %s', async (_, timeOf) => {
    const { open, scheduler, turning } = await timed({ authenticate: () => ({ id: 'ann', expiresAt: timeOf(500) }) })
    const ann = open('')
    await turning(ann.is('Following'))
    scheduler.runUntil(500)
    await expect(ann.is('Waiting')).resolves.toMatchObject({ reason: 'The token has ended.' })
  })

  it('is checked again: fewer rights shrink the view, and a revoked one ends the connection', async () => {
    let teams: string[] | null = ['ann', 'ben']
    const { open, store, scheduler, turning } = await timed({
      authenticate: () => teams && { id: 'ann', teams },
      view: (state, user) => ({ notes: where(state.notes, 'owner', (user as never as { teams: string[] }).teams) }),
    })
    for (const user of ['ann', 'ben']) await store.dispatch(notes.added(user), { user }).result()
    const ann = open('')
    await turning(ann.shows('ann', 'ben'))
    teams = ['ann']
    scheduler.runUntil(60_000)
    await turning(ann.shows('ann'))
    expect(ann.tap.said).toHaveLength(1)
    teams = null
    scheduler.runUntil(120_000)
    await expect(ann.is('Waiting')).resolves.toMatchObject({ reason: 'The token has ended.' })
  })
})

it('a page is loading until its state has arrived, and its values fit React', async () => {
  const { open, store } = await app()
  await store.dispatch(notes.added('a'), { user: 'ann' }).result()
  const ann = open('ann')
  const stores = [ann, ann.optimistic, ann.connection, ann.status]
  const initial = stores.map(({ getInitialState }) => getInitialState())
  const calls = new Set<unknown>()
  for (const one of stores) one.subscribe(() => calls.add(one))
  expect([calls.size, ann.status.getState().phase]).toEqual([0, 'Loading'])
  const whenFollowing: unknown[] = []
  ann.connection$.subscribe(({ _tag }) => _tag === 'Following' && whenFollowing.push(textsOf(ann.getState()), ann.status.getState()))
  await ann.is('Following')
  expect(whenFollowing).toEqual([['a'], { phase: 'Received', user: 'ann', pending: 0, isSaved: true, version: 1, fit: 'Current' }])
  ann.dispatch(notes.added('b'))
  expect(calls.size).toBe(4)
  stores.forEach(({ getState, getInitialState }, i) => {
    expect(getState()).toBe(getState())
    expect(getInitialState()).toBe(initial[i])
  })
})

it('the optimistic state reduces each waiting command once, and anew only if one is withdrawn', () => {
  let calls = 0
  const sum = slice({ name: 'sum', initial: 0, reducers: (reducer) => ({ raised: reducer((n) => (calls++, n + 1)) }) })
  const page = connectStore({
    url: 'ws://127.0.0.1:1',
    slices: { sum },
    webSocket: Object.assign(wireTap(), { isOffline: true }).webSocket,
  })
  const { values } = record(page.optimistic$)
  page.optimistic.subscribe(page.optimistic.getState)
  const first = new AbortController()
  for (let i = 0; i < 100; i++) page.dispatch(sum.raised(), i === 0 ? { signal: first.signal } : {})
  expect([calls, values.at(-1)]).toEqual([100, { sum: 100 }])
  first.abort()
  expect([calls, values.at(-1)]).toEqual([199, { sum: 99 }])
  page.close()
})
