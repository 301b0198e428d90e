import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { asyncScheduler, concatMap, firstValueFrom, Subscription, take, toArray } from 'rxjs'
import { z } from 'zod'
import { utf8 } from '../../streams/index.js'
import { openStore, restoreReplica } from '../../streams/node.js'
import { answer, connectStore, type Migration, offlineStorage, slice, table, tableFrom } from '../../streams/store.js'
import { database, write } from '../../streams/store/page/offline/database.js'
import { isTable } from '../../src/store/table/inside.js'
import { serveStore, type StoreListening } from '../../streams/ws.js'
import { lockAsBrowsersDo } from '../browser/locks.js'
import { writeFiles } from '../raft/storage/directoryText.js'
import { wireTap } from '../store/serve/app.js'
import { until } from '../store/serve/cluster.js'
import { emptyDatabases } from '../store/serve/databases.js'

/*
 * The release 8c9c6284 wrote 8c9c6284-store.txt, with the slice below:
 *
 *   store.backup   after Ann has paid 1, Ben has paid 2, and a job has run
 *   n1/            a snapshot of that, and a log in which Ann's page pays 10 and 100. Then the replica was killed
 *   page.json      the IndexedDB of that page. It has no answer for the 100, and has not sent 1,000 more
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
  writeFiles(root, readFileSync('test/releases/8c9c6284-store.txt', 'utf8'))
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

describe('a store of 8c9c6284', () => {
  it('opens from its directory, and its offline page applies each pending command once', async () => {
    emptyDatabases()
    const { name, records } = JSON.parse(readFileSync(join(root, 'page.json'), 'utf8')) as { name: string; records: Record<string, string> }
    const puts = Object.entries(records).map(([key, text]) => ({ _tag: 'Put', key, record: utf8.encode(text) }) as const)
    await firstValueFrom(database(name, asyncScheduler).pipe(concatMap((opened) => write(opened, puts))))

    const store = await open({ ...at('n1'), ...alone, slices: { accounts } })
    expect(await store.read()).toEqual(stateWith(111))
    const served$ = serveStore(store, { port: 0, authenticate: (token) => token, view: (state) => state, mayDispatch: () => true })
    const { port } = await new Promise<StoreListening>((resolve) => lifetime.add(served$.subscribe(resolve)))
    const tap = Object.assign(wireTap(), { isOffline: true })
    const offline = offlineStorage({ name: 'bank', user: 'ann' })
    const page = connectStore({ url: `ws://127.0.0.1:${port}`, slices: { accounts }, token: 'ann', webSocket: tap.webSocket, offline })
    lifetime.add(() => page.close())
    await until(page.status$, ({ phase }) => phase === 'Restored')
    expect(page.getState()).toEqual(stateWith(11))

    tap.isOffline = false
    const ends = await firstValueFrom(page.restored$.pipe(take(2), toArray()))
    expect(ends).toMatchObject([{ event: { answer: 111 } }, { event: { answer: 1_111 } }])
    expect([page.getState(), await store.read()]).toEqual([stateWith(1_111), stateWith(1_111)])
    await page[Symbol.asyncDispose]()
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
