// A replica of a store, for replicas.ts. `BUILD` is the folder of a build of rxraft, from 0.2.0 on.
import { createRequire } from 'node:module'
import { join } from 'node:path'
import process from 'node:process'
import { serveRoutes } from './routes.mjs'

const { BUILD, ID, PEERS, PORT, VERSION, ELECTION_TIMEOUT_MS } = process.env
const load = createRequire(join(BUILD, 'package.json'))
const { openStore } = load('rxraft/node')
const { answer, slice, table, tableFrom } = load('rxraft/store')
const { serveStore } = load('rxraft/ws')
const { z } = load('zod')

// A count for each key. Version 1 has them in a record, and version 2 in a table.
const counts = slice({
  name: 'counts',
  initial: VERSION === '1' ? {} : table().index('count'),
  reducers: (reducer) => ({
    raised: reducer(z.string(), (draft, key, { version, user }) => {
      const row = { count: countIn(draft, key) + 1, user }
      if (version < 2) draft[key] = row
      else draft.set(key, row)
      return answer(row.count)
    }),
  }),
})

// A key/value store. `times` counts how often each write has taken effect. 0.2.0 has no tables.
const Write = z.object({ id: z.string(), mayRepeat: z.boolean(), key: z.string(), _tag: z.string(), value: z.string().optional() })
const kv =
  table &&
  slice({
    name: 'kv',
    initial: { values: table(), times: table() },
    reducers: (reducer) => ({
      written: reducer(Write, ({ values, times }, { id, mayRepeat, key, _tag, value }) => {
        if (mayRepeat && times.has(id)) return
        times.set(id, (times.get(id) ?? 0) + 1)
        if (_tag === 'Delete') values.delete(key)
        else values.set(key, _tag === 'Append' ? (values.get(key) ?? '') + value : value)
      }),
    }),
  })

const isTable = (rows) => typeof rows.get === 'function'
const countIn = (rows, key) => (isTable(rows) ? rows.get(key) : rows[key])?.count ?? 0

const [min, max] = ELECTION_TIMEOUT_MS.split('-').map(Number)
const store = await openStore({
  id: ID,
  peers: PEERS,
  data: ID,
  slices: { counts, ...(kv && { kv }) },
  ...(VERSION === '2' && { version: 2, migrations: { 2: (state) => ({ ...state, counts: tableFrom(state.counts) }) } }),
  electionTimeoutMs: { min, max },
  snapshots: { everyEntries: 100 },
  hashCheckMs: 1_000,
})

store.hashAlarm$?.subscribe((alarm) => {
  if (alarm !== null) throw new Error(alarm.message)
})
store.stopped$.subscribe(({ _tag }) => process.exit(_tag === 'Closed' ? 0 : 1))

const { replica$ } = store[Symbol.for('rxraft.store')]

/** Kills this process as soon as a migration pauses the commands. */
const dieAtPause = () => {
  replica$.subscribe(({ rollout }) => rollout.stage?._tag === 'Migrating' && process.kill(process.pid, 'SIGKILL'))
}

const routes = {
  doom: dieAtPause,
  raise: async (key) => (await store.dispatch(counts.raised(key), { user: ID }).outcome()).answer,
  read: (key) => store.read((state) => countIn(state.counts, key)),
  write: async (json) => void (await store.dispatch(kv.written(JSON.parse(json))).result()),
  get: (key) => store.read((state) => state.kv.values.get(key)),
  times: () => store.read((state) => state.kv.times),
  transfer: (id) => store.raft.transferLeadership(id).result(),
  status: () => ({
    ...store.health(),
    logFormat: replica$.value.logFormat,
    hasTable: isTable(store.getState().counts),
  }),
}

const server = serveRoutes(routes, PORT)

const pages = serveStore(store, { server, authenticate: () => true }).subscribe()

process.once('SIGTERM', () => {
  pages.unsubscribe()
  server.close()
  store.close()
})
