import { scanMachine } from '../../streams/index.js'
import { openRaft } from '../../streams/node.js'
import { type Account, accountOf, type Sums } from './account.js'
import { until } from './children.js'
import { serve } from './front.js'

/* One replica of the service on `openRaft` with a `scanMachine`, with default settings. */

/** A command copies each array that it changes, so the accounts are nested in short ones. */
type Shelves = Account[][][]
const width = 50
const rowsPerShelf = width ** 2

type Command = { readonly _tag: 'Fill'; readonly from: number; readonly to: number } | { readonly _tag: 'Add'; readonly id: number }

const findAccount = (shelves: Shelves, id: number): Account =>
  shelves[Math.floor(id / rowsPerShelf)]![Math.floor(id / width) % width]![id % width]!

/** It may run twice, because a command whose outcome is unknown is proposed again. */
const fill = (shelves: Shelves, from: number, to: number): void => {
  const shelf = (shelves[Math.floor(from / rowsPerShelf)] ??= [])
  shelf[(from / width) % width] = Array.from({ length: to - from }, (_, i) => accountOf(from + i))
}

const reduce = (shelves: Shelves, command: Command): void => {
  if (command._tag === 'Add') findAccount(shelves, command.id).changes++
  else fill(shelves, command.from, command.to)
}

const stateMachine = scanMachine(reduce, [], {
  result: (shelves, command) => (command._tag === 'Add' ? findAccount(shelves, command.id).changes : null),
})

const [id, peers, data, port] = process.argv.slice(2)
const server = await openRaft({ id, peers, data, log: null, stateMachine })

const readAccounts = async (): Promise<ReadonlyArray<Account>> => (await server.readValue().result()).flat(2)

serve(Number(port), {
  add: (id) => server.propose({ _tag: 'Add', id }).result(),
  fill: async (rows) => {
    for (let from = 0; from < rows; from += width) {
      const command: Command = { _tag: 'Fill', from, to: Math.min(rows, from + width) }
      await until('the scan takes its rows', async () => (await server.propose(command).result()) === null)
    }
  },
  size: async () => (await readAccounts()).length,
  sums: async (): Promise<Sums> => {
    const accounts = await readAccounts()
    const total = (field: 'balance' | 'changes'): number => accounts.reduce((sum, account) => sum + account[field], 0)
    return { money: total('balance'), writes: total('changes') }
  },
  isVoter: () => {
    const { isReady, voters } = server.health()
    return Promise.resolve(isReady && voters.includes(server.id))
  },
})
