import { existsSync } from 'node:fs'
import { join } from 'node:path'
import * as t from 'io-ts'
import { firstValueFrom } from 'rxjs'
import { openStore } from '../../streams/node.js'
import { answer, slice, table } from '../../streams/store.js'
import { type Account, accountOf } from './account.js'

/* A single replica for the part `restarts`. It either works until its stop, or prints the cost of its start. */

const [task, data = '', givenRows] = process.argv.slice(2)
const rows = Number(givenRows)
const callers = 64
const rowsPerCommand = 1_000

const bank = slice({
  name: 'bank',
  initial: table<Account>().index('owner').index('points'),
  reducers: (reducer) => ({
    filled: reducer(t.number, (accounts, from) => {
      for (let id = from; id < Math.min(rows, from + rowsPerCommand); id++) accounts.set(String(id), accountOf(id))
    }),
    scored: reducer(t.string, (accounts, id) => answer(++accounts.get(id)!.points)),
  }),
})
const store = await openStore({ id: 'n1', peers: 'local', data, log: null, slices: { bank } })
const found = await store.read((state) => state.bank.range('owner', {}).size + state.bank.range('points', {}).size)

let seed = 1
const score = (): Promise<unknown> => store.dispatch(bank.scored(String((seed = (seed * 48_271) % 2_147_483_647) % rows))).result()

/** The log index at which each round of the callers has ended. */
const rounds: number[] = []

const scoreUntil = async (isDone: (snapshotIndex: number) => boolean): Promise<void> => {
  for (;;) {
    await Promise.all(Array.from({ length: callers }, score))
    const { log } = await firstValueFrom(store.raft.state$)
    rounds.push(log.lastIndex)
    if (isDone(log.base.index)) return
  }
}

/** These include the commands that came while the snapshot was written, because a start replays them too. */
const commandsAfter = (snapshotIndex: number): number => callers * rounds.filter((index) => index > snapshotIndex).length

/** Ends when Raft's snapshot has all rows. */
const fill = async (): Promise<void> => {
  for (let from = 0; from < rows; from += rowsPerCommand) await store.dispatch(bank.filled(from)).result()
  const { lastApplied } = await firstValueFrom(store.raft.state$)
  await scoreUntil((snapshotIndex) => snapshotIndex >= lastApplied)
}

const kill = (): unknown => process.kill(process.pid, 'SIGKILL')

if (task === 'start') {
  if (found !== 2 * rows) throw new Error(`The indexes have ${found} entries.`)
  console.log(JSON.stringify({ seconds: process.uptime(), peakMiB: process.resourceUsage().maxRSS >> 10 }))
} else if (found === 0) await fill()

if (task === 'kill' || task === 'close') {
  await scoreUntil((snapshotIndex) => commandsAfter(snapshotIndex) >= 15_000)
  // On a fast machine, more than that may come while the snapshot is written.
  console.log(commandsAfter((await firstValueFrom(store.raft.state$)).log.base.index))
}
if (task === 'close') await store.close()
if (task === 'worst') {
  // The replay is longest when the next snapshot of either kind begins.
  store.raft.state$.subscribe(({ snapshots }) => (snapshots.taking !== null || existsSync(join(data, 'restart.snapshot.new'))) && kill())
  await scoreUntil(() => false)
}
kill()
