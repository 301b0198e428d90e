import { setImmediate as nextTurn } from 'node:timers/promises'
import { Redis } from 'ioredis'
import { accountOf, owners, serve } from './front.js'

/* The same service on Valkey. An account is a hash, and has no index. */

const [database, port] = process.argv.slice(2).map(Number)
// It connects again until the server listens. A command that fails is rejected.
const valkey = new Redis({ host: '127.0.0.1', port: database! }).on('error', () => undefined)

type Command = readonly [name: string, ...args: Array<string | number>]

const run = async (commands: ReadonlyArray<Command>): Promise<ReadonlyArray<unknown>> => {
  const replies = await commands.reduce((pipeline, [name, ...args]) => pipeline.call(name, args), valkey.pipeline()).exec()
  return replies!.map(([error, reply]) => {
    if (error !== null) throw error
    return reply
  })
}

/** Without `WAIT`, a replica reports its sync only once a second. */
const runDurably = async (commands: ReadonlyArray<Command>): Promise<ReadonlyArray<unknown>> => {
  const replies = await run([...commands, ['WAIT', 1, 30_000], ['WAITAOF', 1, 1, 30_000]])
  if ((replies.at(-1) as ReadonlyArray<number>).includes(0)) throw new Error('Fewer than two disks have the writes.')
  return replies
}

const gathered: Command[] = []
let lastBatch: Promise<ReadonlyArray<unknown>> = Promise.resolve([])

/** A wait blocks the connection, so the writes that arrive meanwhile become the next batch. */
const write = async (command: Command): Promise<unknown> => {
  const position = gathered.push(command) - 1
  if (position === 0) lastBatch = lastBatch.then(nextTurn, nextTurn).then(() => runDurably(gathered.splice(0)))
  return (await lastBatch)[position]
}

let size = 0

/** Runs a command for each account, and adds up the replies. */
const sumOverAll = async (commandOf: (id: number) => Command): Promise<number> => {
  let sum = 0
  for (let first = 0; first < size; first += 5_000) {
    const commands = Array.from({ length: Math.min(5_000, size - first) }, (_, i) => commandOf(first + i))
    for (const reply of await run(commands)) sum += Number(reply)
  }
  return sum
}

serve(port!, {
  add: (id) => write(['HINCRBY', id, 'balance', 1]),
  fill: async (rows) => {
    size = rows
    await sumOverAll((id) => ['HSET', id, ...Object.entries(accountOf(id, owners)).flat()])
    await runDurably([])
  },
  replicas: async () => (await valkey.info('replication')).split('state=online').length - 1,
  sum: () => sumOverAll((id) => ['HGET', id, 'balance']),
})
