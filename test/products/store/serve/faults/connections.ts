import { Socket } from 'node:net'
import { internalsOfStore } from '../../../../../streams/products/store/internals.js'
import { equal } from './equal.js'
import { list, type Site, type Story } from './site.js'
import type { StoreEntry } from '../../../../../src/products/store/log/entry.js'

const following = (host: string) => ({ _tag: 'Following', url: `ws://${host}` })

/** A page writes at n1, and goes on to n3, which lacks the write. Returns why it left n3. */
const meetServerBehind = async (site: Site, rewrite = (text: string) => text): Promise<ReadonlyArray<string>> => {
  site.start()
  site.cluster.network.isolate('n3')
  const page = site.open(['n1', 'n3', 'n2'])
  page.add('mine')
  await page.settle()
  const shown = new Set<string>()
  page.state$.subscribe((state) => shown.add(state.list.join()))
  page.link.rewrite = rewrite
  page.link.cut()
  await site.run(7_000)
  equal([[...shown], page.connection.getState()], [['mine'], following('n2')])
  return page.reasons.slice(1)
}

/** The first try of a batch is held up on its way to the log. Only n2 refuses a command in it. */
const holdUpBatch = async (site: Site) => {
  site.start((id) => ({ mayDispatch: ({ payload }) => id !== 'n2' || payload !== 'b' }))
  const page = site.open(['n1', 'n2', 'n3'])
  let entry = ''
  page.link.rewrite = (text) => {
    if (entry !== '' || !text.includes('"Reduce"')) return text
    entry = JSON.stringify((JSON.parse(text) as { entry: unknown }).entry)
    page.link.cut()
    return null
  }
  for (const text of 'abc') page.add(text)
  await site.run(5_000, () => entry !== '')
  return {
    page,
    arrive: (rewrite = (text: string) => text) =>
      internalsOfStore(site.cluster.store('n1'))
        .execute(JSON.parse(rewrite(entry)) as StoreEntry)
        .subscribe(),
  }
}

/** It takes five seconds on a slow link. Some of its surrogate pairs lie where a part would end. */
const large = 'x😀'.repeat(100_000)

const slowPage = (site: Site) => {
  const page = site.open(['n1'])
  page.link.bytesPerTick = 2_000
  return page
}

/** A command is applied, and the page hears nothing of it. Then this entry ends its session, and it gets a snapshot. */
const loseSession = async (site: Site, expiry: { unusedSince: number; pagesKey?: string }, b: string): Promise<void> => {
  site.start()
  const page = site.open(['n1'])
  page.add('a')
  await page.settle()
  page.link.isDeaf = true
  page.add('b')
  await site.run(500)
  page.add('c')
  const shown = new Set<string>()
  page.optimistic$.subscribe((state) => shown.add(state.list.join('')))
  internalsOfStore(site.cluster.store('n1'))
    .execute({ _tag: 'Expire', limit: 10, ...expiry })
    .subscribe()
  await site.run(500)
  Object.assign(page.link, { isDeaf: false, rewrite: (text: string) => text.replace(/"term":\d+/, '"term":0') }).cut()
  await page.settle()
  equal([page.endings, [...shown]], [{ a: 'Reduced', b, c: 'Reduced' }, ['abc']])
}

export const connectionStories: Readonly<Record<string, Story>> = {
  'a server that is behind a page sends it to another one': async (site) => {
    equal(await meetServerBehind(site), ['This server is behind the page: ask another one.'])
  },

  'a page refuses a state that lacks its write, as an older server sends it': async (site) => {
    equal(await meetServerBehind(site, (text) => text.replace(/"has":\{.*?\}\}/, '"has":null')), ['The server lacks a write of this page.'])
  },

  'a page shares no snapshot that is older than its state': async (site) => {
    site.start(() => ({ maxBufferedBytes: 1 }))
    const page = site.open(['n2', 'n1'])
    site.cluster.store('n1').dispatch(list.added(large))
    await page.settle()
    site.open(['n1']).link.isStalled = true
    await site.run(500)
    page.add('mine')
    await page.settle()
    page.link.rewrite = (text) => text.replace(/"term":\d+/, '"term":0')
    page.link.cut()
    await site.run(1_000)
    equal([page.connection.getState(), page.reasons.length], [following('n1'), 1])
  },

  'a page that is ahead of a majority gets its state': async (site) => {
    site.start()
    const page = site.open(['n1'])
    await page.settle()
    page.link.rewrite = (text) => text.replace(/"index":\d+/, '"index":1000')
    page.link.cut()
    await site.run(3_000)
    equal([page.connection.getState(), page.reasons.length], [following('n1'), 1])
  },

  'a refused retry ends one command, and a first try that comes late is not applied': async (site) => {
    const { page, arrive } = await holdUpBatch(site)
    const shown = new Set<string>()
    page.optimistic$.subscribe((state) => shown.add(state.list.join('')))
    await page.settle()
    arrive()
    await site.run(200)
    equal([page.endings, site.texts(), [...shown]], [{ b: 'Refused', a: 'Reduced', c: 'Reduced' }, ['a', 'c'], ['abc', 'ac']])
  },

  'a refused retry gets the answer of a first try that reaches the log before its fence': async (site) => {
    const { page, arrive } = await holdUpBatch(site)
    site.cluster.network.isolate('n2')
    arrive()
    await site.run(2_000)
    site.cluster.network.heal()
    await page.settle()
    equal([page.endings, site.texts()], [{ a: 'Reduced', b: 'Reduced', c: 'Reduced' }, ['a', 'b', 'c']])
  },

  'a retry does not get the answer of another batch with its name, as after a rollback of all disks': async (site) => {
    const { page, arrive } = await holdUpBatch(site)
    arrive((entry) => entry.replace('"a"', '"other"'))
    await page.settle()
    equal(page.endings, { a: 'Indeterminate', b: 'Indeterminate', c: 'Indeterminate' })
  },

  'a command in flight is shown once after a recovery': (site) => loseSession(site, { unusedSince: 0, pagesKey: 'new' }, 'Indeterminate'),

  'a command in flight is shown once after its session has expired': (site) => loseSession(site, { unusedSince: 1_000 }, 'Reduced'),

  'a batch that reached no server before its session expired is applied once, also if its first try comes late': async (site) => {
    const { page, arrive } = await holdUpBatch(site)
    site.expireSessions()
    await page.settle()
    arrive()
    await site.run(200)
    equal([page.endings, site.texts()], [{ b: 'Refused', a: 'Reduced', c: 'Reduced' }, ['a', 'c']])
  },

  'a retry does not get the receipt of another batch with its name': async (site) => {
    const { page, arrive } = await holdUpBatch(site)
    arrive((entry) => entry.replace('"a"', '"other"'))
    await site.run(100)
    site.expireSessions()
    await page.settle()
    equal(page.endings, { a: 'Indeterminate', b: 'Indeterminate', c: 'Indeterminate' })
  },

  'a page asks for the whole state if its server is outvoted within a long message': async (site) => {
    site.start(() => ({ maxBufferedBytes: 1 }))
    const page = site.open(['n1', 'n2'])
    page.add('a')
    await page.settle()
    const sent: string[] = []
    Object.assign(page.link, { hasBuffer: false, rewrite: (text: string) => (sent.push(text), text) })
    site.cluster.store('n1').dispatch(list.added(large))
    await site.run(200)
    internalsOfStore(site.cluster.store('n1')).isStopped$.next(true)
    await site.run(5_000, () => sent.length > 0)
    equal(/"term":\d+/.exec(sent.join())?.[0], '"term":0')
  },

  'a server that is cut off completes a long snapshot, and then sends the page on': async (site) => {
    site.start(() => ({ maxBufferedBytes: 1_000 }))
    site.cluster.store('n1').dispatch(list.added(large))
    await site.run(200)
    site.cluster.network.isolate('n1')
    const page = site.open(['n1'])
    Object.assign(page.link, { hasBuffer: false, bytesPerTick: 700 })
    await site.run(26_000)
    equal([page.getState().list[0] === large, page.reasons], [true, ['This server reaches no majority: ask another one.']])
  },

  'a batch whose fence was not heard goes again at a server that takes it': async (site) => {
    const { page } = await holdUpBatch(site)
    page.link.rewrite = (text) => ((page.link.isDeaf = text.includes('"Reduce"')), text)
    await site.run(1_000)
    Object.assign(page.link, { isDeaf: false, rewrite: (text: string) => text }).cut()
    await page.settle()
    await site.run(200)
    equal([page.endings, site.texts()], [{ a: 'Reduced', b: 'Reduced', c: 'Reduced' }, ['a', 'b', 'c']])
  },

  'a server without a state is left in time, although its heartbeat is quick': async (site) => {
    site.cluster.network.isolate('n3')
    site.start(() => ({ heartbeatMs: 200 }))
    const page = site.open(['n3', 'n1'], { connectTimeoutMs: 1_000 })
    await site.run(1_500)
    equal(page.connection.getState(), following('n1'))
  },

  'a page that only reads leaves a server that is cut off, and stays at a sound one': async (site) => {
    site.start()
    const page = site.open(['n3', 'n1'])
    await page.settle()
    site.cluster.network.isolate('n3')
    site.cluster.store('n1').dispatch(list.added('new'))
    await site.run(13_000)
    equal(page.getState().list, ['new'])
    await site.run(13_000)
    equal(page.reasons, ['This server reaches no majority: ask another one.'])
  },

  'a page stays at a server whose runtime hides the bytes of a WebSocket, as Bun does': async (site) => {
    site.servers.get('n1')!.on('upgrade', (req) => (req.socket = new Socket()))
    site.start(() => ({ heartbeatMs: 200 }))
    const page = site.open(['n1'])
    await site.run(1_000)
    equal([page.connection.getState(), page.reasons], [following('n1'), []])
  },

  'a large value arrives on a slow link in a snapshot': async (site) => {
    site.start(() => ({ heartbeatMs: 1_000 }))
    site.cluster.store('n1').dispatch(list.added(large))
    await site.run(200)
    const page = slowPage(site)
    await site.run(7_000)
    equal([page.getState().list[0] === large, page.reasons], [true, []])
  },

  'a large value passes a slow link as a command, and comes back as a change': async (site) => {
    site.start(() => ({ heartbeatMs: 1_000, maxMessageBytes: 1 << 20 }))
    const page = slowPage(site)
    page.add(large)
    await site.run(12_000)
    equal([page.getState().list[0] === large, page.endings[large], page.reasons], [true, 'Reduced', []])
  },
}
