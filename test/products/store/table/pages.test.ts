import { afterEach, beforeEach, expect, it, jest } from '@jest/globals'
import { Subscription } from 'rxjs'
import { memoryNetwork, memoryStorage } from '../../../../streams/index.js'
import { connectStore, createStore, offlineStorage, type StateOf } from '../../../../streams/store.js'
import { serveStore, type StoreListening, where } from '../../../../streams/ws.js'
import { lockAsBrowsersDo } from '../../../base/browser/locks.js'
import { wireTap } from '../serve/app.js'
import { until } from '../serve/cluster.js'
import { emptyDatabases, IDBObjectStore } from '../serve/databases.js'
import { booking, box } from './box.js'

const slices = { box }
type Box = StateOf<typeof slices>['box']

let lifetime: Subscription
const pages: AsyncDisposable[] = []
lockAsBrowsersDo()
beforeEach(() => {
  lifetime = new Subscription()
  emptyDatabases()
})
afterEach(async () => {
  for (const page of pages.splice(0)) await page[Symbol.asyncDispose]()
  lifetime.unsubscribe()
  jest.restoreAllMocks()
})

const ownRows = ({ bookings }: Box, user: string): Box => ({ bookings: where(bookings, 'owner', user), sold: 0 })

/** A server whose `runs` name the user of each run of its view. */
const served = async (view = ownRows) => {
  const store = createStore({ id: 'n1', network: memoryNetwork().join('n1'), storage: memoryStorage(['n1']), slices })
  store.start()
  lifetime.add(() => store.kill())
  const owners = Object.entries({ a: 'ann', ['__proto__']: 'ann', '~é': 'ann', b: 'ben', secret: 'cleo' })
  await store.dispatch(box.put(owners.map(([id, owner]) => [id, booking(owner)]))).result()
  const runs: string[] = []
  const served$ = serveStore(store, {
    port: 0,
    authenticate: (token) => token,
    mayDispatch: () => true,
    view: (state, user) => {
      runs.push(user!.id)
      return { box: view(state.box, user!.id) }
    },
  })
  const { port } = await new Promise<StoreListening>((resolve) => lifetime.add(served$.subscribe(resolve)))
  const open = async (user: string, isOffline = false) => {
    const tap = Object.assign(wireTap(), { isOffline })
    const offline = offlineStorage({ name: 'box', user })
    const page = connectStore({
      url: `ws://127.0.0.1:${port}`,
      slices,
      token: user,
      webSocket: tap.webSocket,
      offline,
      reconnectMs: { min: 2, max: 20 },
    })
    pages.push(page)
    await until(page.status$, ({ phase }) => phase === (isOffline ? 'Restored' : 'Received'))
    return Object.assign(page, { tap, keys: (state = page.getState()) => [...state.box.bookings.by('place', ['a']).keys()] })
  }
  return { store, runs, open }
}

it('a page has a table of its own rows, and a change runs only the views that it concerns', async () => {
  const { runs, open } = await served()
  const [ann, ben] = await Promise.all([open('ann'), open('ben'), open('cleo')])
  const kept = ann.getState().box.bookings.get('a')
  expect(ann.tap.heard).not.toContain('secret')
  runs.length = 0
  await ann.dispatch(box.given(['__proto__', 'ben'])).result()
  await until(ben.state$, (state) => state.box.bookings.size === 2)
  expect({ ann: ann.keys(), ben: ben.keys(), runs: runs.sort() }).toEqual({
    ann: ['a', '~é'],
    ben: ['__proto__', 'b'],
    runs: ['ann', 'ben'],
  })
  expect(ann.getState().box.bookings.get('a')).toBe(kept)
})

it.each([
  { read: 'get', count: ({ bookings }: Box) => Number(bookings.get('a') !== undefined), expected: 1 },
  { read: 'by', count: ({ bookings }: Box) => bookings.by('owner', 'ann').size, expected: 1 },
  { read: 'size', count: ({ bookings }: Box) => bookings.size, expected: 2 },
])('a view that reads $read runs again for the rows that it could find', async ({ count, expected }) => {
  const { runs, open, store } = await served((state) => ({ ...ownRows(state, 'nobody'), sold: count(state) }))
  const ann = await open('ann')
  runs.length = 0
  for (const id of ['b', 'a']) await ann.dispatch(box.removed(id)).result()
  expect([runs.length, ann.getState().box.sold]).toEqual([expected, count(store.getState().box)])
})

it('an offline page has its table and runs reducers on it, and only changed rows are stored', async () => {
  const { open, store } = await served()
  const { put } = IDBObjectStore.prototype
  const rows: string[] = []
  const isStored = new Promise<void>((resolve) => {
    jest.spyOn(IDBObjectStore.prototype, 'put').mockImplementation(function (this: unknown, value, key) {
      if (key.startsWith('row ')) rows.push(key)
      if (key === 'state') resolve()
      return put.call(this, value, key)
    })
  })
  const first = await open('ann')
  await isStored
  expect(rows.splice(0)).toHaveLength(3)
  await Promise.all([box.noted(['~é', 'x']), box.removed('a')].map((command) => first.dispatch(command).result()))
  await first[Symbol.asyncDispose]()
  expect(rows).toEqual(['row ["box","bookings"] "~é"'])

  const second = await open('ann', true)
  expect(second.getState().box.bookings.get('~é')?.note).toBe('x')
  const added = second.dispatch(box.put([['new', booking('ann', 0)]]))
  expect(second.keys(second.optimistic.getState())).toEqual(['new', '__proto__', '~é'])
  second.tap.isOffline = false
  await added.result()
  expect([...second.getState().box.bookings]).toEqual([...store.getState().box.bookings.by('owner', 'ann')])
})
