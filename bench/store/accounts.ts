import * as t from 'io-ts'
import { answer, decline, slice, type Store, table } from '../../streams/store.js'
import { type Account, accountOf, owners } from './account.js'

export const accounts = slice({
  name: 'accounts',
  initial: table<Account>().index('owner').index('points'),
  reducers: (reducer) => ({
    filled: reducer(t.type({ from: t.number, to: t.number, owners: t.number }), (draft, { from, to, owners }) => {
      for (let id = from; id < to; id++) draft.set(String(id), accountOf(id, owners))
    }),
    added: reducer(t.string, (draft, id) => answer(++draft.get(id)!.changes)),
    scored: reducer(t.string, (draft, id) => answer(++draft.get(id)!.points)),
    transferred: reducer(t.tuple([t.string, t.string]), (draft, [from, to]) => {
      const [giver, taker] = [draft.get(from)!, draft.get(to)!]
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
    const commands = starts.map((from) => accounts.filled({ from, to: Math.min(rows, from + rowsPerCommand), owners: ofOwners }))
    await Promise.all(commands.map((command) => store.dispatch(command).result()))
  }
}
