import * as t from 'io-ts'
import { answer, decline, slice, type Store, table } from '../../streams/store.js'
import { type Account, accountOf, owners } from './account.js'

const otherTable = () => table<{ owner: string }>().index('owner')

/** Like a real application, it has more tables than a command uses. */
export const bank = slice({
  name: 'bank',
  initial: {
    accounts: table<Account>().index('owner').index('points'),
    addresses: otherTable(),
    cards: otherTable(),
    devices: otherTable(),
    invoices: otherTable(),
    loans: otherTable(),
    messages: otherTable(),
    orders: otherTable(),
    payees: otherTable(),
    statements: otherTable(),
  },
  reducers: (reducer) => ({
    filled: reducer(t.type({ from: t.number, to: t.number, owners: t.number }), ({ accounts }, { from, to, owners }) => {
      for (let id = from; id < to; id++) accounts.set(String(id), accountOf(id, owners))
    }),
    added: reducer(t.string, ({ accounts }, id) => answer(++accounts.get(id)!.changes)),
    scored: reducer(t.string, ({ accounts }, id) => answer(++accounts.get(id)!.points)),
    transferred: reducer(t.tuple([t.string, t.string]), ({ accounts }, [from, to]) => {
      const [giver, taker] = [accounts.get(from)!, accounts.get(to)!]
      if (giver.balance < 1) return decline('no funds')
      giver.changes++
      giver.balance--
      return answer(++taker.balance)
    }),
  }),
})

const rowsPerCommand = 200
const commandsPerBatch = 10

export const fill = async (store: Pick<Store<unknown>, 'dispatch'>, rows: number, ofOwners = owners): Promise<void> => {
  for (let first = 0; first < rows; first += rowsPerCommand * commandsPerBatch) {
    const starts = Array.from({ length: commandsPerBatch }, (_, i) => first + i * rowsPerCommand).filter((from) => from < rows)
    const commands = starts.map((from) => bank.filled({ from, to: Math.min(rows, from + rowsPerCommand), owners: ofOwners }))
    await Promise.all(commands.map((command) => store.dispatch(command).result()))
  }
}
