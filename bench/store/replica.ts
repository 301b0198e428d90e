import { monitorEventLoopDelay } from 'node:perf_hooks'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { firstValueFrom } from 'rxjs'
import { openStore } from '../../streams/node.js'
import { accounts, fill } from './accounts.js'
import { serve } from './front.js'

/* One replica of the service on `openStore`, with default settings. */

/** What a replica has done so far. */
export interface Usage {
  readonly cpuUs: number
  readonly maxRssBytes: number
  readonly term: number
  readonly snapshotIndex: number
  /** Since the last time that it was asked. */
  readonly longestTurnMs: number
  /** True if it is ready, and votes. */
  readonly isVoter: boolean
}

const [id, peers, data, port] = process.argv.slice(2)
const store = await openStore({ id, peers, data, secret: 'a secret that has 32 characters.', log: null, slices: { accounts } })
const delay = monitorEventLoopDelay()
delay.enable()

const usage = async (): Promise<Usage> => {
  const { currentTerm: term, log } = await firstValueFrom(store.raft.state$)
  const { userCPUTime, systemCPUTime, maxRSS } = process.resourceUsage()
  const { isReady, voters } = store.health()
  const longestTurnMs = Math.round(delay.max / 1e6)
  delay.reset()
  const isVoter = isReady && voters.includes(store.raft.id)
  return { cpuUs: userCPUTime + systemCPUTime, maxRssBytes: 1_024 * maxRSS, term, snapshotIndex: log.base.index, longestTurnMs, isVoter }
}

const sum = async (): Promise<number> => {
  const rows = await store.read((state) => state.accounts.range('balance', { from: 1 }))
  let [total, count] = [0, 0]
  for (const { balance } of rows.values()) {
    total += balance
    if (++count % 1_000 === 0) await nextTurn()
  }
  return total
}

serve(Number(port), {
  add: async (account) => (await store.dispatch(accounts.added(String(account))).outcome()).answer,
  fill: (rows) => fill(store, rows),
  size: () => store.read((state) => state.accounts.size),
  sum,
  usage,
})
