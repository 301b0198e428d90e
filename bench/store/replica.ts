import { monitorEventLoopDelay } from 'node:perf_hooks'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { firstValueFrom } from 'rxjs'
import * as rxraft from '../../streams/node.js'
import type { Sums } from './account.js'
import { bank, fill } from './accounts.js'
import { serve } from './front.js'

/* One replica of the service on `openStore`, with default settings. */

/** What a replica has done so far. */
export interface Usage {
  readonly maxRssBytes: number
  readonly term: number
  readonly snapshotIndex: number
  /** Since the last time that it was asked. */
  readonly longestTurnMs: number
  /** True if it is ready, and votes. */
  readonly isVoter: boolean
}

const [id, peers, data, port, archiveFolder] = process.argv.slice(2)
// The part `release` builds this file with releases that do not export `directorySink`.
const archive = archiveFolder === undefined ? undefined : { sink: rxraft.directorySink(archiveFolder) }
const store = await rxraft.openStore({ id, peers, data, archive, log: null, slices: { bank } })
const delay = monitorEventLoopDelay()
delay.enable()

const usage = async (): Promise<Usage> => {
  const { currentTerm: term, log } = await firstValueFrom(store.raft.state$)
  const { maxRSS } = process.resourceUsage()
  const { isReady, voters } = store.health()
  const longestTurnMs = Math.round(delay.max / 1e6)
  delay.reset()
  const isVoter = isReady && voters.includes(store.raft.id)
  return { maxRssBytes: 1_024 * maxRSS, term, snapshotIndex: log.base.index, longestTurnMs, isVoter }
}

const sums = async (): Promise<Sums> => {
  const rows = await store.read((state) => state.bank.accounts)
  let [money, writes, count] = [0, 0, 0]
  for (const { balance, changes, points } of rows.values()) {
    money += balance
    writes += changes + points
    if (++count % 1_000 === 0) await nextTurn()
  }
  return { money, writes }
}

const answerOf = (outcome: { readonly _tag: string; readonly answer?: number }): number | undefined => {
  if (outcome._tag !== 'Reduced') throw new Error(JSON.stringify(outcome))
  return outcome.answer
}

serve(Number(port), {
  add: (id) =>
    store
      .dispatch(bank.added(String(id)))
      .outcome()
      .then(answerOf),
  score: (id) =>
    store
      .dispatch(bank.scored(String(id)))
      .outcome()
      .then(answerOf),
  transfer: (from, to) =>
    store
      .dispatch(bank.transferred([String(from), String(to)]))
      .outcome()
      .then(answerOf),
  get: (id) => store.read((state) => state.bank.accounts.get(String(id))!.balance),
  fill: (rows) => fill(store, rows),
  size: () => store.read((state) => state.bank.accounts.size),
  sums,
  usage,
})
