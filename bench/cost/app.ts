import { z } from 'zod'
import { answer, type Dispatched, slice, type StoreCommand, table } from '../../streams/store.js'

/* An application whose command adds 1 to a row of 50 bytes, and needs none of its other parts. */

export const usualParts = { tables: 10, slices: 0, reducers: 0, indexes: 0, jobs: 0, queries: 0 }

/** The tables of the command's slice, and the numbers of further parts. */
export type Parts = typeof usualParts

interface Account {
  id: string
  owner: string
  balance: number
}

interface Dispatcher {
  dispatch(command: StoreCommand): Dispatched
}

const rowsPerFill = 1_000
const callers = 20

export const namesOf = (count: number): string[] => Array.from({ length: count }, (_, i) => `other${i}`)

const recordOf = <T>(count: number, make: (name: string) => T): Record<string, T> =>
  Object.fromEntries(namesOf(count).map((name) => [name, make(name)]))

export const createApp = (parts: Parts, rows: number) => {
  const accounts = namesOf(parts.indexes).reduce((indexed, name) => indexed.index(name, ['owner']), table<Account>())
  const bank = slice({
    name: 'bank',
    initial: { accounts, ...recordOf(parts.tables - 1, () => table()) },
    reducers: (reducer) => ({
      ...recordOf(parts.reducers, () => reducer(() => undefined)),
      filled: reducer(z.number(), (draft, from) => {
        for (let i = from; i < from + rowsPerFill; i++) draft.accounts.set(String(i), { id: String(i), owner: `owner-${i}`, balance: 0 })
      }),
      added: reducer(z.string(), (draft, id) => answer(++draft.accounts.get(id)!.balance)),
    }),
  })
  const timers = slice({ name: 'timers', initial: table<{ at: number }>().index('at'), reducers: {} })
  let key = 0
  const nextKey = (): string => String((key = (key + 7_919) % rows))
  return {
    slices: { bank, timers, ...recordOf(parts.slices, (name) => slice({ name, initial: { count: 0 }, reducers: {} })) },
    fill: async (store: Dispatcher): Promise<void> => {
      for (let from = 0; from < rows; from += rowsPerFill) await store.dispatch(bank.filled(from)).result()
    },
    run: async (store: Dispatcher, commands: number): Promise<void> => {
      const add = (): Promise<unknown> => store.dispatch(bank.added(nextKey())).outcome()
      for (let done = 0; done < commands; done += callers) await Promise.all(Array.from({ length: callers }, add))
    },
  }
}
