import { monitorEventLoopDelay } from 'node:perf_hooks'
import { firstValueFrom } from 'rxjs'
import { openStore } from '../../streams/node.js'
import { serveStore } from '../../streams/ws.js'
import { chat, queriesOf } from './chat.js'
import { serve } from './front.js'

/* One replica of a chat, with default settings. */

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

const [id, peers, data, port, pagesPort] = process.argv.slice(2)
const store = await openStore({ id, peers, data, secret: 'a secret that has 32 characters.', log: null, slices: { chat } })
let runs = 0
const queries = queriesOf(() => void runs++)
serveStore(store, {
  port: Number(pagesPort),
  authenticate: (token) => token,
  view: () => ({}),
  mayDispatch: () => false,
  queries,
}).subscribe()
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

const condition = async (): Promise<Condition> => {
  const { currentTerm: term, role } = await firstValueFrom(store.raft.state$)
  const rows = await store.read((state) => state.chat.messages.size)
  const longestTurnMs = Math.round(delay.max / 1e6)
  delay.reset()
  const { user, system } = process.cpuUsage()
  return { isReady: store.health().isReady, leads: role._tag === 'Leader', term, rows, runs, cpuUs: user + system, longestTurnMs }
}

serve(Number(port), {
  fill,
  post: (at) => store.dispatch(chat.posted({ at, count: 1 })).result(),
  edit: (at) => store.dispatch(chat.edited(at)).result(),
  condition,
})
