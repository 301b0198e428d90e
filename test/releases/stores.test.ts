import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { asyncScheduler, concatMap, firstValueFrom, ReplaySubject, Subscription, take, toArray, timer } from 'rxjs'
import { z } from 'zod'
import { utf8 } from '../../streams/index.js'
import { openStore, restoreReplica, tryMigration } from '../../streams/node.js'
import {
  answer,
  type App,
  type AppState,
  connectStore,
  mapRows,
  type Migration,
  offlineStorage,
  queryFor,
  remoteQueries,
  slice,
  type Store,
  table,
  tableFrom,
} from '../../streams/store.js'
import { database, write } from '../../streams/products/store/page/offline/database.js'
import { internalsOfStore } from '../../streams/products/store/internals.js'
import { isTable } from '../../src/values/tableInternals.js'
import { serveStore, type StoreListening } from '../../streams/ws.js'
import { lockAsBrowsersDo } from '../base/browser/locks.js'
import { writeFiles } from '../storage/directoryText.js'
import { wireTap } from '../products/store/serve/app.js'
import { until } from '../products/store/serve/cluster.js'
import { emptyDatabases } from '../products/store/serve/databases.js'

/*
 * The release 8c9c6284 wrote 8c9c6284-store.txt, with the slice below:
 *
 *   store.backup   after Ann has paid 1, Ben has paid 2, and a job has run
 *   n1/            a snapshot of that, and a log in which Ann's page pays 10 and 100. Then the replica was killed
 *   page.json      the IndexedDB of that page. It has no answer for the 100, and has not sent 1,000 more
 *
 * The release d0dd6440 wrote the same into d0dd6440-store.txt, with a table and without the job. Its log begins with
 * the activation of version 2, which doubles the cents.
 *
 * In dd28607e-store.txt the snapshot follows that activation, and the page has also stored the query `owned`.
 * 1ff1c22b-store.txt has the same in format 5, and 3303dfab-store.txt in format 6. The latter also has a restart
 * snapshot from before Ann's 10. To make that worth writing, Ben has paid 1 and -1 sixteen times.
 * 1cffdff3-store.txt has cluster version 7, and no restart snapshot. f0c41f3b-store.txt has the same in version 8, and
 * 916c1d61-store.txt in version 9.
 */

const account = (cents: number, owner: string | null) => ({ cents, owner, seal: Uint8Array.of(1, 2) })
type Account = ReturnType<typeof account>

const accounts = slice({
  name: 'accounts',
  initial: {} as Record<string, Account>,
  reducers: (reducer) => ({
    paid: reducer(z.tuple([z.string(), z.number()]), (draft, [id, cents], { user }) =>
      answer(((draft[id] ??= account(0, user)).cents += cents)),
    ),
  }),
})
const stateWith = (cents: number) => ({ accounts: { a: account(cents, 'ann'), $é: account(2, 'ben') } })

let root: string
let lifetime: Subscription
lockAsBrowsersDo()
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'rxraft-release-'))
  lifetime = new Subscription()
})
afterEach(() => {
  lifetime.unsubscribe()
  rmSync(root, { recursive: true, force: true, maxRetries: 10 })
})

const at = (folder: string) => ({ id: 'n1', data: join(root, folder) })
const alone = { peers: 'local', log: null }
const open: typeof openStore = async (options) => {
  const store = await openStore(options)
  lifetime.add(() => store.kill())
  return store
}

const unpack = (release: string): void => writeFiles(root, readFileSync(`test/releases/${release}-store.txt`, 'utf8'))

const query = queryFor<{ accounts: typeof initial }>()
const queries = { owned: query(z.string(), { allow: () => true, select: (state, owner) => state.accounts.by('owner', owner) }) }

/** Ann's page, from its IndexedDB. It stays offline until `reconnect`, which gives the answers to its two commands. */
const restoredPage = async <A extends App>(app: A, store: Store<unknown>) => {
  emptyDatabases()
  const { name, records } = JSON.parse(readFileSync(join(root, 'page.json'), 'utf8')) as { name: string; records: Record<string, string> }
  const puts = Object.entries(records).map(([key, text]) => ({ _tag: 'Put', key, record: utf8.encode(text) }) as const)
  await firstValueFrom(database(name, asyncScheduler).pipe(concatMap((opened) => write(opened, puts))))

  const served$ = serveStore(store, {
    port: 0,
    authenticate: (token) => token,
    view: (state) => state,
    mayDispatch: () => true,
    queries: queries as never,
  })
  const { port } = await new Promise<StoreListening>((resolve) => lifetime.add(served$.subscribe(resolve)))
  const tap = Object.assign(wireTap(), { isOffline: true })
  const offline = offlineStorage({ name: 'bank', user: 'ann' })
  const page = connectStore<A['slices'], typeof queries>({
    ...app,
    url: `ws://127.0.0.1:${port}`,
    token: 'ann',
    webSocket: tap.webSocket,
    offline,
    queries: remoteQueries<typeof queries>(),
  })
  lifetime.add(() => void page.close())
  await until(page.status$, ({ phase }) => phase === 'Restored')
  const reconnect = (): Promise<unknown> => {
    tap.isOffline = false
    return firstValueFrom(page.restored$.pipe(take(2), toArray()))
  }
  return { page, reconnect }
}

describe('a store of 8c9c6284', () => {
  beforeEach(() => unpack('8c9c6284'))

  it('opens from its directory, and its offline page applies each pending command once', async () => {
    const store = await open({ ...at('n1'), ...alone, slices: { accounts } })
    expect(await store.read()).toEqual(stateWith(111))
    const { page, reconnect } = await restoredPage({ slices: { accounts } }, store)
    expect(page.getState()).toEqual(stateWith(11))

    expect(await reconnect()).toMatchObject([{ event: { answer: 111 } }, { event: { answer: 1_111 } }])
    expect([page.getState(), await store.read()]).toEqual([stateWith(1_111), stateWith(1_111)])
    await page[Symbol.asyncDispose]()
  }, 60_000)

  it('warns of a reducer that needs a new table, and has all its commands with the former code', async () => {
    const audited = slice({
      name: 'accounts',
      initial: { audit: table<number>() },
      reducers: (reducer) => ({ paid: reducer(z.tuple([z.string(), z.number()]), ({ audit }, [id, cents]) => audit.set(id, cents)) }),
    })
    const log = new ReplaySubject<string>(100)
    const hasty = await open({ ...at('n1'), ...alone, slices: { accounts: audited }, log: ({ message }) => log.next(message) })
    await until(log, (message) => message.includes('the state lacks accounts/audit'))
    await firstValueFrom(timer(2_000)) // Enough for the hash check, the new format and its snapshot.
    await hasty[Symbol.asyncDispose]()
    const store = await open({ ...at('n1'), ...alone, slices: { accounts } })
    expect(await store.read()).toEqual(stateWith(111))
  }, 20_000)

  it('opens from its backup without a reducer, and does not say that a backup needs one', async () => {
    const log = new ReplaySubject<string>(100)
    await restoreReplica(join(root, 'store.backup'), at('first'))
    const slices = { accounts: slice({ name: 'accounts', initial: {}, reducers: {} }) }
    const store = await open({ ...at('first'), ...alone, slices, log: ({ message }) => log.next(message) })
    await until(log, (message) => message.startsWith('No member needs the reducers'))
    expect([await store.read(), store.formerCode()?.message]).toEqual([stateWith(1), expect.stringMatching(/any more\.$/)])
  }, 60_000)

  it('opens from its backup, its record becomes a table, and the next backup has the table and the limit', async () => {
    const slices = { accounts: slice({ name: 'accounts', initial: table<Account>().index('owner'), reducers: {} }) }
    const toTable: Migration = (state) => ({ accounts: tableFrom(state['accounts'] as Record<string, Account>) })
    await restoreReplica(join(root, 'store.backup'), at('first'))
    const first = await open({ ...at('first'), ...alone, slices, version: 2, migrations: { 2: toTable }, maxStateBytes: 1e6 })
    await until(first.state$, (state) => isTable(state.accounts) && state.accounts.size > 0)

    await restoreReplica(first.backup(), at('second'))
    const second = await open({ ...at('second'), ...alone, slices, version: 2 })
    expect(await second.read((state) => state.accounts.range('owner').toJSON())).toEqual(stateWith(1).accounts)
    expect(second.size()).toEqual({ bytes: first.size().bytes, maxBytes: 1e6 })
  }, 60_000)
})

const initial = table<Account>().index('owner')
const inTable = slice({
  name: 'accounts',
  initial,
  reducers: (reducer) => ({
    paid: reducer(z.tuple([z.string(), z.number()]), (rows, [id, cents], { user }) => {
      rows.set(id, account((rows.get(id)?.cents ?? 0) + cents, user))
      return answer(rows.get(id)!.cents)
    }),
  }),
})
const doubled: Migration = (state) => ({
  accounts: mapRows(state['accounts'] as typeof initial, (row) => ({ ...row, cents: 2 * row.cents })),
})
const app = { slices: { accounts: inTable }, version: 2, migrations: { 2: doubled } }
const rowsOf = (state: AppState<typeof app>): unknown => state.accounts.range('owner').toJSON()
const rowsWith = (cents: number) => ({ a: account(cents, 'ann'), $é: account(4, 'ben') })

const withoutCode = { slices: { accounts: slice({ name: 'accounts', initial, reducers: {} }) }, version: 2 }

describe.each(['d0dd6440', 'dd28607e', '1ff1c22b', '3303dfab', '1cffdff3', 'f0c41f3b', '916c1d61'])('a store of %s', (release) => {
  beforeEach(() => unpack(release))

  it('opens from its directory, and its offline page applies each pending command once', async () => {
    const store = await open({ ...at('n1'), ...alone, ...app })
    expect(await store.read(rowsOf)).toEqual(rowsWith(112))
    const { page, reconnect } = await restoredPage(app, store)
    expect(rowsOf(page.getState())).toEqual(rowsWith(12))

    expect(await reconnect()).toMatchObject([{ event: { answer: 112 } }, { event: { answer: 1_112 } }])
    expect([rowsOf(page.getState()), await store.read(rowsOf)]).toEqual([rowsWith(1_112), rowsWith(1_112)])
    await page[Symbol.asyncDispose]()
  }, 60_000)

  it('opens from its backup, which is migrated as its trial says', async () => {
    expect(rowsOf(await tryMigration(join(root, 'store.backup'), app))).toEqual(rowsWith(2))
    await restoreReplica(join(root, 'store.backup'), at('first'))
    const store = await open({ ...at('first'), ...alone, ...app })
    await store.activate()
    expect(await store.read(rowsOf)).toEqual(rowsWith(2))
  }, 60_000)
})

describe('a log of commands, from d0dd6440', () => {
  beforeEach(() => unpack('d0dd6440'))

  it('says when it needs its reducers and its migration no more, and then opens without them', async () => {
    const log = new ReplaySubject<string>(100)
    const store = await open({ ...at('n1'), ...alone, ...app, log: ({ message }) => log.next(message) })
    await until(log, (message) => message.startsWith('No member needs the reducers'))
    expect(store.health().formerCode).toMatchObject({ members: [], migrations: [2], reducers: true })
    await store[Symbol.asyncDispose]()
    const bare = await open({ ...at('n1'), ...alone, ...withoutCode })
    expect(await bare.read(rowsOf)).toEqual(rowsWith(112))
  }, 60_000)
})

describe.each(['dd28607e', '1ff1c22b', '3303dfab', '1cffdff3', 'f0c41f3b', '916c1d61'])(
  'a log of changes and a stored query, from %s',
  (release) => {
    beforeEach(() => unpack(release))

    it('opens without its reducers and its migration', async () => {
      const store = await open({ ...at('n1'), ...alone, ...withoutCode })
      expect(await store.read(rowsOf)).toEqual(rowsWith(112))
    }, 60_000)

    it('tells a late page that its command was applied, and that the answer has expired', async () => {
      const store = await open({ ...at('n1'), ...alone, ...app, forgetAfterMs: 1_000 })
      const { replica$ } = internalsOfStore(store)
      await until(replica$, ({ sweeps }) => sweeps.last.index > 0 && sweeps.unexpired.length === 0)
      await store[Symbol.asyncDispose]()
      const later = await open({ ...at('n1'), ...alone, ...app })
      const { page, reconnect } = await restoredPage(app, later)
      const expired = { _tag: 'Reduced', answer: undefined, isExpired: true }
      expect(await reconnect()).toMatchObject([{ event: expired }, { event: { answer: 1_112 } }])
      expect(await later.read(rowsOf)).toEqual(rowsWith(1_112))
      await page[Symbol.asyncDispose]()
    }, 60_000)

    it('shows the stored result offline, and then the live one', async () => {
      const { page, reconnect } = await restoredPage(app, await open({ ...at('n1'), ...alone, ...app }))
      const owned$ = page.query$('owned', 'ann')
      const stored = await until(owned$, ({ _tag }) => _tag === 'Stored')
      expect(stored.value?.toJSON()).toEqual({ a: account(12, 'ann') })

      await reconnect()
      const live = await until(owned$, ({ _tag }) => _tag === 'Live')
      expect(live.value?.toJSON()).toEqual({ a: account(1_112, 'ann') })
      await page[Symbol.asyncDispose]()
    }, 60_000)
  },
)

it('a store of 3303dfab starts from its restart snapshot', async () => {
  unpack('3303dfab')
  const store = await open({ ...at('n1'), ...alone, ...app })
  expect(await store.read(rowsOf)).toEqual(rowsWith(112))
  // After a replay from Raft's snapshot, the history would have Ben's payments too.
  const payloads = (await firstValueFrom(store.history$)).map(({ command }) => command?.payload).filter(Array.isArray)
  expect(payloads).toEqual([10, 100].map((cents) => ['a', cents]))
}, 60_000)
