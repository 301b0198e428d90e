import { afterEach, describe, expect, it } from '@jest/globals'
import { concatMap, firstValueFrom, from, Subscription } from 'rxjs'
import { z } from 'zod'
import { memoryNetwork, memoryStorage } from '../../../../streams/index.js'
import { type App, type ConnectOptions, connectStore, createStore, offlineStorage, slice } from '../../../../streams/store.js'
import { internalsOfStore } from '../../../../streams/products/store/internals.js'
import { serveStore, type ServeStoreOptions, type StoreListening } from '../../../../streams/ws.js'
import { former, formerTill, inCents, present, till } from '../simulate/till.js'
import { lockAsBrowsersDo } from '../../../base/browser/locks.js'
import { wireTap } from './app.js'
import { until } from './cluster.js'
import { emptyDatabases } from './databases.js'
import { ignoreStalls } from '../../../stalls.js'

ignoreStalls()

lockAsBrowsersDo()
let lifetime = new Subscription()
afterEach(() => lifetime.unsubscribe())

const converting = { commandMigrations: { 2: inCents } }
const isOutdated = { _tag: 'Refused', isOutdated: true }

/** A server with the code of version 2, at which version 1 is active, with three euros. */
const deployed = async (code: Partial<App> = {}, serving: Partial<ServeStoreOptions> = {}) => {
  lifetime = new Subscription()
  emptyDatabases()
  const storage = memoryStorage(['n1'])
  const started = (app: App) => {
    const quick = { heartbeatMs: 5, electionTimeoutMs: { min: 10, max: 20 } }
    const store = createStore({ ...app, ...quick, id: 'n1', network: memoryNetwork().join('n1'), storage })
    lifetime.add(() => store.kill())
    store.start()
    return store
  }
  const first = started(former)
  await first.dispatch(formerTill.paid(3)).result()
  await firstValueFrom(first.close())
  const store = started({ ...present, ...code, activation: 'manual' })
  const { port } = await new Promise<StoreListening>((resolve) =>
    lifetime.add(serveStore(store, { port: 0, authenticate: () => true, ...serving }).subscribe(resolve)),
  )
  const open = async (options: Omit<ConnectOptions<App['slices']>, 'url'>) => {
    const tap = wireTap()
    const page = connectStore({ ...options, url: `ws://127.0.0.1:${port}`, webSocket: tap.webSocket, reconnectMs: { min: 10, max: 20 } })
    lifetime.add(() => void page.close())
    await until(page.connection$, ({ _tag }) => _tag === 'Following')
    return Object.assign(page, { tap })
  }
  return { store, open }
}

describe('a page that names its version', () => {
  it('gets no state before its activation, and then follows', async () => {
    const { store, open } = await deployed()
    const page = await open(present)
    expect([page.status.getState(), page.getState()]).toMatchObject([
      { fit: 'Early', version: 1, phase: 'Loading' },
      { till: { cents: 0 } },
    ])
    expect(await firstValueFrom(page.dispatch(till.paid(500)).progress$)).toEqual({ _tag: 'NotInForce', since: 2 })
    await store.activate()
    await until(page.version$, (version) => version === 2)
    await page.dispatch(till.paid(500)).result()
    expect([page.status.getState().fit, page.getState()['till']]).toEqual(['Current', { cents: 800 }])
  })

  it.each([
    ['refused', {}, isOutdated, 300],
    ['converted', converting, { _tag: 'Reduced' }, 800],
    ['refused by the function', { commandMigrations: { 2: () => null } }, isOutdated, 300],
    ['refused if they become no command', { commandMigrations: { 2: () => ({ type: 'till/gone' }) } }, isOutdated, 300],
  ])('keeps its last state when it is outdated, and its commands are %s', async (_, code, end, cents) => {
    const { store, open } = await deployed(code, { view: (state) => state as never })
    const page = await open(former)
    await store.activate()
    expect(await firstValueFrom(page.dispatch(formerTill.paid(5)).progress$)).toMatchObject(end)
    await until(page.status$, ({ fit }) => fit === 'Outdated')
    expect([page.optimistic.getState(), store.getState()['till']]).toEqual([{ till: { euros: 3 } }, { cents }])
  })

  it('is judged by `mayDispatch` for the command that the reducer gets', async () => {
    const judged: unknown[] = []
    const { store, open } = await deployed(converting, {
      mayDispatch: (command) => judged.push(command) > 0 && Number(command.payload) <= 500,
    })
    const page = await open(former)
    await store.activate()
    const ends = [
      await firstValueFrom(page.dispatch(formerTill.paid(500)).progress$),
      await firstValueFrom(page.dispatch(formerTill.paid(5)).progress$),
    ]
    expect([ends, store.getState()['till']]).toMatchObject([[{ _tag: 'Refused' }, { _tag: 'Reduced' }], { cents: 800 }])
    expect(judged).toEqual([50_000, 500].map((payload) => ({ type: 'till/paid', payload, version: 2 })))
  })

  it.each([
    ['reach an internal reducer', true, 'Refused'],
    ['give a reducer a frozen payload', false, 'Reduced'],
  ])('does not %s through a conversion', async (_, internal, _tag) => {
    const gifts = slice({
      name: 'gifts',
      initial: [0],
      reducers: (reducer) => ({ granted: reducer(z.array(z.int()), (_, cents) => cents.sort(), { internal }) }),
    })
    const commandMigrations = { 2: () => gifts.granted([2, 1]) }
    const { store, open } = await deployed({ slices: { ...present.slices, gifts }, commandMigrations })
    const page = await open(former)
    await store.activate()
    expect(await firstValueFrom(page.dispatch(formerTill.paid(5)).progress$)).toMatchObject({ _tag })
  })

  it.each([
    [1, 'Reduced', 900],
    [undefined, 'Refused', 400],
  ])('sends the stored commands of a page of version %s as they were made', async (version, end, cents) => {
    const { store, open } = await deployed(converting)
    const offline = offlineStorage({ name: 'till', user: null })
    const old = await open({ ...former, version, offline })
    old.tap.losesHeard = (text) => (old.tap.isOffline = text.includes('"Reduced"'))
    old.dispatch(formerTill.paid(1))
    await until(old.connection$, ({ _tag }) => _tag === 'Waiting')
    old.dispatch(formerTill.paid(5))
    await old[Symbol.asyncDispose]()
    await store.activate()
    const page = await open({ ...present, offline })
    const ends: string[] = []
    await until(page.restored$, ({ event }) => ends.push(event._tag) === 2)
    expect([ends, page.getState()['till']]).toEqual([['Reduced', end], { cents }])
  })
})

it('a page of the active version is told to wait for a manual activation if the reducer has not read `version`', async () => {
  const { store, open } = await deployed({ slices: former.slices, migrations: { 2: () => ({ till: { euros: 0 } }) } })
  const page = await open(former)
  const message = expect.stringContaining('till/paid writes a value into till.euros')
  expect(await firstValueFrom(page.dispatch(formerTill.paid(5)).progress$)).toMatchObject({ _tag: 'NotInForce', message })
  expect([page.optimistic.getState(), store.getState()]).toEqual([{ till: { euros: 3 } }, { till: { euros: 3 } }])
})

describe('a page that names none', () => {
  it('follows any version, and its commands are refused above version 1, whatever could convert them', async () => {
    const { store, open } = await deployed(converting)
    const page = await open({ slices: former.slices })
    await page.dispatch(formerTill.paid(1)).result()
    await store.activate()
    const message = expect.stringContaining('pass `version` to `connectStore`')
    expect(await firstValueFrom(page.dispatch(formerTill.paid(5)).progress$)).toEqual({ _tag: 'Refused', message })
    await until(page.version$, (version) => version === 2)
    expect(page.getState()).toMatchObject({ till: { cents: 400 } })
  })

  it('is refused by the leader if its server has taken the command before the activation', async () => {
    const { store, open } = await deployed(converting)
    const page = await open({ slices: former.slices })
    await page.dispatch(formerTill.paid(1)).result()
    const internals = internalsOfStore(store)
    const { execute } = internals
    const late: typeof execute = (...given) => from(store.activate()).pipe(concatMap(() => execute(...given)))
    Object.assign(internals, { execute: late })
    expect(await firstValueFrom(page.dispatch(formerTill.paid(5)).progress$)).toMatchObject(isOutdated)
    expect(store.getState()['till']).toEqual({ cents: 400 })
  })
})

it('a view gets the active version, and the slices of the next one', async () => {
  const seen: unknown[] = []
  const { open } = await deployed({}, { view: (state, _, { version }) => (seen.push(Object.keys(state as object), version), {}) })
  await open(former)
  expect(seen.slice(-2)).toEqual([['till', 'shop'], 1])
})
