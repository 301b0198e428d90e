import { afterEach, describe, expect, it, jest } from '@jest/globals'
import { firstValueFrom, take, toArray } from 'rxjs'
import { internalsOfStore } from '../../../../streams/products/store/internals.js'
import { offlineStorage, slice } from '../../../../streams/store.js'
import { lockAsBrowsersDo } from '../../../base/browser/locks.js'
import { record } from '../../kv/server/cluster.js'
import { app, notes, textsOf, wireTap } from '../serve/app.js'
import { emptyDatabases, IDBFactory, IDBObjectStore } from '../serve/databases.js'
import { until } from '../serve/cluster.js'

lockAsBrowsersDo()
afterEach(() => void jest.restoreAllMocks())

/** A browser with empty databases. */
const browser = async (...args: Parameters<typeof app>) => {
  emptyDatabases()
  const served = await app(...args)
  const troubles: string[] = []
  const tab = (user: string, { isOffline = false, token = user, version = 1, ...own } = {}) => {
    const offline = offlineStorage({ name: 'notes', user, version, onTrouble: (warning) => troubles.push(warning) })
    const page = served.open(token, { offline, ...own }, Object.assign(wireTap(), { isOffline }))
    return Object.assign(page, {
      offline,
      leave: () => page[Symbol.asyncDispose](),
      fates: (count: number) =>
        firstValueFrom(page.restored$.pipe(take(count), toArray())).then((all) => all.map(({ event }) => event._tag)),
    })
  }
  return { ...served, tab, troubles, texts: () => served.store.read(textsOf) }
}

const isReduce = (text: string): boolean => text.includes('"Reduce"')

/** Dispatches a command, and goes offline when the server has it or when it is lost on its way. */
const sendAndLose = async (page: ReturnType<Awaited<ReturnType<typeof browser>>['tab']>, lost: 'request' | 'answer') => {
  await page.is('Following')
  if (lost === 'request') page.tap.losesSaid = (text) => (page.tap.isOffline = isReduce(text))
  else page.tap.losesHeard = (text) => (page.tap.isOffline = text.includes('"Reduced"'))
  page.dispatch(notes.added('sent'))
  await page.is('Waiting')
}

describe('a page that is closed offline', () => {
  it('leaves its state and its commands to the next page of its user, which sends them before its own', async () => {
    const { tab, texts, troubles } = await browser()
    const first = tab('ann')
    await first.dispatch(notes.added('a')).result()
    first.tap.isOffline = true
    first.tap.cut()
    const { values: ends } = record(first.dispatch(notes.added('b')))
    expect(first.status.getState().isSaved).toBe(false)
    await until(first.status$, ({ isSaved }) => isSaved)
    await first.leave()
    expect(ends).toEqual([{ _tag: 'Indeterminate' }])

    const ben = tab('ben', { isOffline: true })
    await ben.is('Waiting')
    expect(ben.status.getState()).toMatchObject({ phase: 'Loading', pending: 0 })

    const second = tab('ann', { isOffline: true })
    const own = second.dispatch(notes.added('c'))
    await second.is('Waiting')
    expect(second.status.getState()).toMatchObject({ phase: 'Restored', user: 'ann', pending: 2 })
    expect(second.optimistic.getState().notes).toEqual(['a', 'b', 'c'].map((text) => ({ text, owner: 'ann', readers: [] })))
    second.tap.isOffline = false
    await own.result()
    expect([await texts(), await second.fates(1), troubles]).toEqual([['a', 'b', 'c'], ['Reduced'], []])
    await second.leave()
    await expect(second.offline.erase()).resolves.toBe(0)
  })

  it.each(['request', 'answer'] as const)('after the %s was lost: the command counts once, and shows once', async (lost) => {
    const { tab, texts } = await browser()
    const first = tab('ann')
    await sendAndLose(first, lost)
    await first.leave()
    const second = tab('ann')
    const { values } = record(second.optimistic$)
    expect([await second.fates(1), await texts()]).toEqual([['Reduced'], ['sent']])
    expect(Math.max(...values.map((state) => state.notes.length))).toBe(1)
    expect(second.tap.said.filter(isReduce)).toEqual(
      first.tap.said.filter(isReduce).map((text) => text.replace('"isRetry":false', '"isRetry":true')),
    )
  })

  it('after the answer was lost: the next page gets that answer, and the reason of a refusal', async () => {
    const { tab, texts } = await browser()
    const first = tab('ann')
    first.tap.losesHeard = (text) => (first.tap.isOffline = text.includes('"Reduced"'))
    first.dispatch(notes.stamped(null))
    first.dispatch(notes.shared({ text: 'none', readers: [] }))
    await first.is('Waiting')
    await first.leave()
    const restored = await firstValueFrom(tab('ann').restored$.pipe(take(2), toArray()))
    const [stamp, ...others] = await texts()
    expect([restored, others]).toMatchObject([[{ event: { answer: stamp } }, { event: { _tag: 'Declined', reason: 'not yours' } }], []])
  })

  it('until its session has ended: a sent command gets its outcome, and a waiting one is sent', async () => {
    const { tab, texts, store } = await browser()
    const first = tab('ann')
    await sendAndLose(first, 'answer')
    first.dispatch(notes.added('waiting'))
    await first.leave()
    await firstValueFrom(internalsOfStore(store).execute({ _tag: 'Expire', unusedSince: 1000, limit: 9 }))
    expect([await tab('ann').fates(2), await texts()]).toEqual([
      ['Reduced', 'Reduced'],
      ['sent', 'waiting'],
    ])
  })

  it('leaves no command that it has called `Aborted`', async () => {
    const { tab } = await browser()
    const page = tab('ann', { isOffline: true })
    const controller = new AbortController()
    const adding = page.dispatch(notes.added('a'), { signal: controller.signal })
    await until(page.status$, ({ isSaved }) => isSaved)
    controller.abort()
    await expect(adding.result()).rejects.toMatchObject({ reason: { _tag: 'Aborted' } })
    await expect(offlineStorage({ name: 'notes', user: 'ann' }).erase()).resolves.toBe(0)
  })

  it('and comes back with other code: unknown commands are reported, and a state of another version is not shown', async () => {
    const { tab, troubles } = await browser()
    const first = tab('ann')
    await first.dispatch(notes.added('a')).result()
    first.dispatch(notes.added('b'))
    await first.leave()
    const newer = { isOffline: true, version: 2, slices: { notes: slice({ name: 'notes', initial: [], reducers: {} }) } }
    const second = tab('ann', newer)
    await second.is('Waiting')
    expect([await second.fates(1), second.status.getState().phase]).toEqual([['Refused'], 'Loading'])
    expect(troubles).toEqual([expect.stringContaining('no slice of this store has such a reducer')])
  })
})

it('the session, the serial and the bytes are on the disk before they are sent', async () => {
  const { tab } = await browser()
  let disk = ''
  const { put } = IDBObjectStore.prototype
  jest.spyOn(IDBObjectStore.prototype, 'put').mockImplementation(function (this: typeof IDBObjectStore.prototype, value, key) {
    this.transaction.addEventListener('complete', () => (disk += Buffer.from(value).toString()))
    return put.call(this, value, key)
  })
  const page = tab('ann')
  let whenSent = ''
  page.tap.losesSaid = () => ((whenSent = disk), false)
  await page.dispatch(notes.added('a')).result()
  expect(whenSent).toMatch(/notes\/added[^}]*\}","batch":\{"session":\d+,"proof":"[\w-]+","first":0,"after":\d+\}/)
})

it('each tab sends its own commands, and one tab takes those of a tab that is closed', async () => {
  const { tab, texts } = await browser()
  const left = tab('ann', { isOffline: true })
  left.dispatch(notes.added('left'))
  await until(left.status$, ({ isSaved }) => isSaved)
  const others = [tab('ann'), tab('ann')]
  const fates = others.map((page) => record(page.restored$).values)
  for (const page of others) await page.dispatch(notes.added('own')).result()
  expect(await texts()).toEqual(['own', 'own'])
  await left.leave()
  for (const page of others) await page.shows('own', 'own', 'left')
  for (const page of others) await until(page.status$, ({ pending }) => pending === 0)
  expect(fates.flat()).toMatchObject([{ command: notes.added('left'), event: { _tag: 'Reduced' } }])
})

it('the token of another user gets neither the commands nor a place in the storage', async () => {
  const { tab, texts } = await browser()
  const page = tab('ann', { token: 'ben' })
  page.dispatch(notes.added('a'))
  await expect(page.is('Waiting')).resolves.toMatchObject({ reason: 'The token is that of the user "ben", and `offline` names "ann".' })
  expect([await texts(), page.status.getState()]).toMatchObject([[], { phase: 'Loading', pending: 1 }])
})

it('erasing closes the page, counts what is lost, and ends the user in another tab', async () => {
  const { tab } = await browser()
  const [page, other] = [tab('ann'), tab('ann')]
  await page.dispatch(notes.added('a')).result()
  await other.is('Following')
  const erased = until(other.offline.erased$, () => true)
  page.dispatch(notes.added('unsent'))
  await expect(page.offline.erase()).resolves.toBe(1)
  await erased
  await expect(other.dispatch(notes.added('b')).result()).rejects.toMatchObject({ reason: { _tag: 'Stopped' } })
  for (const { status, optimistic } of [page, other])
    expect([status.getState(), optimistic.getState().notes]).toMatchObject([{ user: null, phase: 'Loading', pending: 0 }, []])
  const next = tab('ann', { isOffline: true })
  await next.is('Waiting')
  expect(next.status.getState()).toMatchObject({ phase: 'Loading', pending: 0 })
})

describe('a database that', () => {
  const fail = (name: string) => (): never => {
    throw new DOMException('no', name)
  }

  it('is refused is reported, and the page works without it', async () => {
    const { tab, troubles } = await browser()
    jest.spyOn(IDBFactory.prototype, 'open').mockImplementation(fail('SecurityError'))
    const page = tab('ann')
    await page.dispatch(notes.added('a')).result()
    expect(troubles).toEqual([expect.stringMatching(/^Nothing is stored.*SecurityError/)])
  })

  it('becomes full is reported, and keeps no command as unsent that was sent', async () => {
    const { tab, troubles, texts } = await browser()
    const first = tab('ann', { isOffline: true })
    first.dispatch(notes.added('a'))
    await until(first.status$, ({ isSaved }) => isSaved)
    const full = jest.spyOn(IDBObjectStore.prototype, 'put').mockImplementation(fail('QuotaExceededError'))
    first.tap.losesHeard = (text) => text.includes('"Reduced"') && (first.tap.isOffline = true)
    first.tap.isOffline = false
    await first.shows('a')
    await first.is('Waiting')
    expect(first.status.getState()).toMatchObject({ pending: 1, isSaved: false })
    await first.leave()
    full.mockRestore()
    await tab('ann').dispatch(notes.added('b')).result()
    expect(await texts()).toEqual(['a', 'b'])
    expect(troubles).toContainEqual(expect.stringMatching(/^Commands are not stored.*QuotaExceededError/))
  })
})
