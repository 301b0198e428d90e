import { monitorEventLoopDelay } from 'node:perf_hooks'
import * as t from 'io-ts'
import { filter, firstValueFrom } from 'rxjs'
import { openStore } from '../../streams/node.js'
import { slice, table } from '../../streams/store.js'
import { serve } from './front.js'

/* One replica of a service with timers, with default settings. */

export interface Condition {
  readonly isReady: boolean
  readonly leads: boolean
  readonly term: number
  /** The rows whose time has come. */
  readonly due: number
  /** Since the last time that it was asked. */
  readonly longestTurnMs: number
}

const timers = slice({
  name: 'timers',
  initial: { rows: table<{ at: number }>().index('at'), startedAt: 0, others: 0 },
  reducers: (reducer) => ({
    set: reducer(t.type({ at: t.number, count: t.number }), ({ rows }, { at, count }) => {
      for (let i = 0; i < count; i++) rows.set(String(at + i), { at: at + i })
    }),
    rung: reducer(t.type({ id: t.string, startedAt: t.number }), (draft, { id, startedAt }) => {
      draft.rows.delete(id)
      draft.startedAt = startedAt
    }),
    added: reducer((draft) => void draft.others++),
  }),
})

const [id, peers, data, port] = process.argv.slice(2)
const store = await openStore({ id, peers, data, secret: 'a secret that has 32 characters.', log: null, slices: { timers } })
const job$ = store.due('ring', {
  rows: (state) => state.timers.rows,
  at: 'at',
  work: (run) => timers.rung({ id: run.id, startedAt: Date.now() }),
})
const delay = monitorEventLoopDelay()
delay.enable()

const [rowsPerCommand, yearMs] = [1_000, 365 * 86_400_000]

const fill = async (from: number, rows: number): Promise<void> => {
  for (let done = 0; done < rows; done += rowsPerCommand)
    await store.dispatch(timers.set({ at: from + done, count: Math.min(rowsPerCommand, rows - done) })).result()
}

const condition = async (): Promise<Condition> => {
  const { currentTerm: term, role } = await firstValueFrom(store.raft.state$)
  const due = await store.read((state) => state.timers.rows.range('at', { to: Date.now() }).size)
  const longestTurnMs = Math.round(delay.max / 1e6)
  delay.reset()
  return { isReady: store.health().isReady, leads: role._tag === 'Leader', term, due, longestTurnMs }
}

serve(Number(port), {
  fillFuture: (rows) => fill(Date.now() + yearMs, rows),
  fillPast: (rows) => fill(Date.now() - yearMs, rows),
  work: () => Promise.resolve(void job$.subscribe()),
  set: (at) => fill(at, 1),
  startAfter: (at) => firstValueFrom(store.select((state) => state.timers.startedAt).pipe(filter((startedAt) => startedAt >= at))),
  add: () => store.dispatch(timers.added()).result(),
  condition,
})
