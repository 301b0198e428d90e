import { monitorEventLoopDelay } from 'node:perf_hooks'
import { firstValueFrom } from 'rxjs'
import { WebSocketServer } from 'ws'
import { openStore } from '../../streams/node.js'
import { serveStore } from '../../streams/ws.js'
import { chat, queriesOf } from './chat.js'
import { serve } from './front.js'

/* One replica of a chat, with default settings. */

/** What the pages get. The floor is the package `ws` alone, which sends one text to all after each write. */
export type Serving = 'queries' | 'state' | 'floor'

/** The processor time of the replica so far, at two moments of a write. */
export interface PostTimes {
  readonly begunUs: number
  readonly answeredUs: number
}

export interface Condition {
  readonly isReady: boolean
  readonly leads: boolean
  readonly term: number
  readonly rows: number
  /** The runs of `select` and of `allow` so far. */
  readonly runs: number
  readonly cpuUs: number
  /** Since the last time that it was asked. */
  readonly longestTurnMs: number
}

const [id, peers, data, port, pagesPort] = process.argv.slice(3)
const serving = process.argv[2] as Serving
const store = await openStore({ id, peers, data, secret: 'a secret that has 32 characters.', log: null, slices: { chat } })
let runs = 0
const queries = queriesOf(() => void runs++)
const listening = { host: '127.0.0.1', port: Number(pagesPort), maxConnections: 10_000 }
const floor = serving === 'floor' ? new WebSocketServer(listening) : null
if (serving === 'state') serveStore(store, { ...listening, authenticate: () => true }).subscribe()
if (serving === 'queries')
  serveStore(store, { ...listening, authenticate: (token) => token, view: () => ({}), mayDispatch: () => false, queries }).subscribe()
const delay = monitorEventLoopDelay()
delay.enable()

const rowsPerCommand = 1_000

/** Goes on up to so many rows. */
const fill = async (rows: number): Promise<void> => {
  const from = await store.read((state) => state.chat.messages.size)
  if (from === 0) await store.dispatch(chat.opened()).result()
  for (let at = from; at < rows; at += rowsPerCommand)
    await store.dispatch(chat.posted({ at, count: Math.min(rowsPerCommand, rows - at) })).result()
}

const cpuUs = (): number => {
  const { user, system } = process.cpuUsage()
  return user + system
}

const post = async (at: number): Promise<PostTimes> => {
  const begunUs = cpuUs()
  await store.dispatch(chat.posted({ at, count: 1 })).result()
  const answeredUs = cpuUs()
  const text = `{"at":${at},`.padEnd(200, '.')
  for (const socket of floor?.clients ?? []) socket.send(text)
  return { begunUs, answeredUs }
}

const condition = async (): Promise<Condition> => {
  const { currentTerm: term, role } = await firstValueFrom(store.raft.state$)
  const rows = await store.read((state) => state.chat.messages.size)
  const longestTurnMs = Math.round(delay.max / 1e6)
  delay.reset()
  return { isReady: store.health().isReady, leads: role._tag === 'Leader', term, rows, runs, cpuUs: cpuUs(), longestTurnMs }
}

serve(Number(port), {
  fill,
  post,
  cpuUs: () => Promise.resolve(cpuUs()),
  edit: (at) => store.dispatch(chat.edited(at)).result(),
  condition,
})
