import { createHash } from 'node:crypto'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { Redis } from 'ioredis'
import { accountOf, owners, type Sums } from './account.js'
import { serve } from './front.js'

/* The same service on Valkey. An account is a hash, and has no index. */

const [database, port] = process.argv.slice(2).map(Number)
// It connects again until the server listens. A command that fails is rejected.
const valkey = new Redis({ host: '127.0.0.1', port: database! }).on('error', () => undefined)
// A wait blocks its connection, so reads have their own. They may see a write that only one disk has.
const reader = valkey.duplicate({ enableAutoPipelining: true }).on('error', () => undefined)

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
  return replies.slice(0, -2)
}

const gathered: Command[] = []
let lastBatch: Promise<ReadonlyArray<unknown>> = Promise.resolve([])

/** A wait blocks the connection, so the writes that arrive meanwhile become the next batch. */
const write = async (command: Command): Promise<unknown> => {
  const position = gathered.push(command) - 1
  if (position === 0) lastBatch = lastBatch.then(nextTurn, nextTurn).then(() => runDurably(gathered.splice(0)))
  return (await lastBatch)[position]
}

const transfer = `
  if tonumber(redis.call('HGET', KEYS[1], 'balance')) < 1 then return redis.error_reply('no funds') end
  redis.call('HINCRBY', KEYS[1], 'changes', 1)
  redis.call('HINCRBY', KEYS[1], 'balance', -1)
  return redis.call('HINCRBY', KEYS[2], 'balance', 1)`
const transferHash = createHash('sha1').update(transfer).digest('hex')

const { balance, note } = accountOf(0)
const fill = `
  for id = tonumber(ARGV[1]), ARGV[2] - 1 do
    redis.call('HSET', id, 'owner', 'owner-' .. id % ${owners}, 'balance', ${balance}, 'changes', 0, 'points', 0, 'note', '${note}')
  end`

const sums = `
  local money, writes = 0, 0
  for id = tonumber(ARGV[1]), ARGV[2] - 1 do
    local row = redis.call('HMGET', id, 'balance', 'changes')
    money, writes = money + row[1], writes + row[2]
  end
  return { money, writes }`

const rowsPerScript = 10_000

/** Runs a script for each range of the accounts. */
const overAll = (script: string, rows: number): Promise<ReadonlyArray<unknown>> => {
  const starts = Array.from({ length: Math.ceil(rows / rowsPerScript) }, (_, i) => i * rowsPerScript)
  return runDurably(starts.map((from) => ['EVAL', script, 0, from, Math.min(rows, from + rowsPerScript)]))
}

serve(port!, {
  add: (id) => write(['HINCRBY', id, 'changes', 1]),
  transfer: (from, to) => write(['EVALSHA', transferHash, 2, from, to]),
  get: async (id) => Number(await reader.hget(String(id), 'balance')),
  fill: async (rows) => {
    await valkey.script('LOAD', transfer)
    await overAll(fill, rows)
  },
  replicas: async () => (await valkey.info('replication')).split('state=online').length - 1,
  size: () => valkey.dbsize(),
  sums: async (): Promise<Sums> => {
    const parts = (await overAll(sums, await valkey.dbsize())) as ReadonlyArray<readonly [number, number]>
    return { money: parts.reduce((sum, [money]) => sum + money, 0), writes: parts.reduce((sum, [, writes]) => sum + writes, 0) }
  },
})
