import { firstValueFrom, NEVER } from 'rxjs'
import { WebSocket } from 'ws'
import { z } from 'zod'
import { openStore } from '../../../streams/node.js'
import { connectStore, decline, queryFor, remoteQueries, slice, type StateOf, type Store, table } from '../../../streams/store.js'
import type { StateReader } from '../../../streams/products/store/read/stateReader.js'
import { serveStore, type StoreListening } from '../../../streams/ws.js'
import { adminTable, openReplicas, placesIn, raftRows, replicaRows, untilCompacted } from './replicas.js'
import {
  briefly,
  byOpening,
  firstOf,
  givenUp,
  lasting,
  membersOf,
  onlyData,
  refusable,
  streamsOf,
  type Subject,
  type Table,
} from './table.js'

export const counts = slice({
  name: 'counts',
  initial: { sum: 0, rows: table<{ at: number }>().index('at') },
  reducers: (reducer) => ({
    added: reducer(z.number(), (state, n) => {
      if (n === 0) throw new Error('zero')
      if (n < 0) return decline('negative')
      state.sum += n
      return undefined
    }),
  }),
})
export const slices = { counts }
type State = StateOf<typeof slices>

const queries = { above: queryFor<State>()(z.number(), { allow: () => true, select: ({ counts }, n) => counts.sum > n }) }

/** Each use has an input of its own, so that no cache can hide what stays for an input. */
let inputs = 0
/** Jobs that run at once need different names. */
const jobName = (): string => `job ${inputs++ % 10}`

const connect = (url: string, token = 'ann') =>
  connectStore<typeof slices, typeof queries>({ url, slices, token, webSocket: WebSocket, queries: remoteQueries<typeof queries>() })
type Page = ReturnType<typeof connect>

export const servePages = (store: Store<State>) =>
  serveStore(store, { port: 0, authenticate: (token) => token, view: (state) => state, mayDispatch: () => true, queries })

/** A store and a page have these members. */
const stateRows = (reader: StateReader<State> & Pick<Page, 'dispatch'>): Table['rows'] => ({
  ...streamsOf(reader, 'state$', 'version$', 'optimistic$'),
  'state$ with for await': () => firstOf(reader.state$),
  select: () => briefly(reader.select(({ counts }) => counts.sum)),
  subscribe: () => reader.subscribe(() => undefined)(),
  optimistic: () => reader.optimistic.subscribe(() => undefined)(),
  getState: () => reader.getState(),
  getInitialState: () => reader.getInitialState(),
  getVersion: () => reader.getVersion(),
  dispatch: () => reader.dispatch(counts.added(1), lasting).result(),
  'dispatch that throws': () => refusable(reader.dispatch(counts.added(0)).result()),
  'dispatch that declines': () => reader.dispatch(counts.added(-1)).outcome(lasting),
  'dispatch given up': () => refusable(reader.dispatch(counts.added(1), givenUp()).result()),
})

const storeRows = (store: Store<State>): Table['rows'] => ({
  id: onlyData,
  raft: 'It has a table of its own.',
  start: byOpening,
  close: byOpening,
  kill: byOpening,
  ...stateRows(store),
  ...streamsOf(store, 'hashAlarm$', 'stopped$', 'patches$', 'history$'),
  read: () => store.read(({ counts }) => counts.sum, lasting),
  'read given up': () => refusable(store.read(undefined, givenUp())),
  read$: () => briefly(store.read$()),
  query: () => store.query(queries.above, inputs++, lasting),
  query$: () => briefly(store.query$(queries.above, inputs++)),
  changes: () => briefly(store.changes(lasting)),
  'changes from now': () => firstOf(store.changes({ fromNow: true, ...lasting })),
  size: () => store.size(),
  activation: () => store.activation(),
  formerCode: () => store.formerCode(),
  activate: () => store.activate(1, lasting),
  whileLeading: () => briefly(store.whileLeading(NEVER)),
  singleton: () => briefly(store.singleton(jobName(), () => NEVER)),
  schedule: () => briefly(store.schedule(jobName(), { everyMs: 3_600_000 }, () => NEVER)),
  due: () => briefly(store.due(jobName(), { rows: ({ counts }) => counts.rows, at: 'at', work: () => NEVER })),
  claimTick: () => store.claimTick('tick', Date.now(), lasting),
})

const pageRows = (page: Page, url: string): Table['rows'] => ({
  ...stateRows(page),
  ...streamsOf(page, 'connection$', 'status$', 'restored$', 'handedBack$'),
  connection: () => page.connection.subscribe(() => undefined)(),
  status: () => page.status.subscribe(() => undefined)(),
  read: () => page.read(undefined, lasting),
  'read given up': () => refusable(page.read(undefined, givenUp())),
  read$: () => briefly(page.read$()),
  query: () => page.query('above', inputs++, lasting),
  query$: () => briefly(page.query$('above', inputs++)),
  queryStore: () => page.queryStore('above', inputs++).subscribe(() => undefined)(),
  renewToken: () => page.renewToken(),
  close: async () => {
    const visitor = connect(url, `user ${inputs++}`)
    await visitor.query('above', 0)
    visitor.close()
  },
})

export const store = async (): Promise<Subject> => {
  const { servers, portOf } = await openReplicas((options) =>
    openStore({ ...options, slices, maxHistory: 5, snapshots: { everyEntries: 1 } }),
  )
  const tables: Table[] = []
  for (const { place, server } of await placesIn(servers, ({ raft }) => raft)) {
    const { port } = await new Promise<StoreListening>((resolve) => servePages(server).subscribe(resolve))
    const url = `ws://127.0.0.1:${port}`
    const page = connect(url)
    await firstValueFrom(page.state$)
    const ofRaft = { ...raftRows(server.raft), propose: 'A store appends its own entries.' }
    tables.push(
      { name: `a store at ${place}`, members: membersOf(server), rows: { ...storeRows(server), ...(await replicaRows(server)) } },
      { name: `the raft of a store at ${place}`, members: membersOf(server.raft), rows: ofRaft },
      { name: `a page at ${place}`, members: membersOf(page), rows: pageRows(page, url) },
      adminTable(`the command line at ${place} of a store`, portOf(server), { type: 'counts/added', payload: '1' }),
    )
  }
  const rafts = servers.map(({ raft }) => raft)
  return { tables, settle: () => untilCompacted(rafts, () => servers[0]!.dispatch(counts.added(1)).result()) }
}
