import { readFile } from 'node:fs/promises'
import { keepUnderWay } from './measure.js'
import { tell } from './report.js'
import { answerTo, leaderAmong, post, type Servers, statusAt } from './stores.js'
import { electionsBetween } from './elections.js'

/** What a cluster does with so many keys in it. */
export interface SizeRow {
  readonly keys: number
  /** Puts per second of the last keys. */
  readonly putsPerSecond: number
  /** Memory of the largest server that the system cannot take back; null where it does not tell. */
  readonly memoryMiB: number | null
  /** From the start of a killed follower until it answers a get from its own state. */
  readonly firstGetMs: number
  /** From the start of three killed servers until a put is acknowledged. */
  readonly firstPutMs: number
  /** From an empty disk until the server votes, and answers a get of the newest key. */
  readonly feedMs: number
}

/** One command that deletes all keys. */
export interface Emptied {
  readonly deleteMs: number
  readonly elections: number
}

const base64 = (text: string): string => Buffer.from(text).toString('base64')
const value = base64('v'.repeat(256))
/** Keys come in no order, which is the worst case for a tree on a disk. */
const keyOf = (i: number): string => base64(`size/${((i * 2_654_435_761) % 2 ** 32).toString(36)}/${i}`)
/** So many of the last keys of each size come one by one. Those before them come in transactions, to save time. */
const singles = 100_000
const putsPerTxn = 100
/** Node compiles what runs often. So each measurement begins after so many puts. */
const warmUp = 20_000

const msOf = async (work: () => Promise<unknown>): Promise<number> => {
  const startMs = performance.now()
  await work()
  return Math.round(performance.now() - startMs)
}

/** Writes the keys from `from` to the one before `to`, so many in `each` request. */
const fill = async (port: number, from: number, to: number, each: number): Promise<void> => {
  let next = from
  const write = (first: number): Promise<unknown> => {
    if (first > from && first % 500_000 === 0) tell(`${first.toLocaleString('en')} keys`)
    if (each === 1) return answerTo(port, 'kv/put', { key: keyOf(first), value })
    return answerTo(port, 'kv/txn', {
      success: Array.from({ length: each }, (_, i) => ({ request_put: { key: keyOf(first + i), value } })),
    })
  }
  if (to > from) await keepUnderWay(each === 1 ? 128 : 8, (to - from) / each, (done) => () => void write((next += each) - each).then(done))
}

const memoryOf = async (pid: number): Promise<number> => {
  const told = await readFile(`/proc/${pid}/status`, 'latin1').catch(() => '')
  return Math.round(Number(/RssAnon:\s+(\d+)/.exec(told)?.[1]) / 1024)
}

const hasKey = (answer: string): boolean => answer.includes('"kvs"')

/** Fills a cluster that has `had` keys up to `keys`, and looks at it there. */
export const grown = async (servers: Servers, had: number, keys: number): Promise<SizeRow> => {
  const { ports, pidOf, kill, start, replaceDisk } = servers
  const port = ports[await leaderAmong(servers)]!
  const first = Math.max(had + warmUp, keys - singles)
  await fill(port, had, first - warmUp, putsPerTxn)
  await leaderAmong(servers)
  await fill(port, first - warmUp, first, 1)
  const putsPerSecond = Math.round((1_000 * (keys - first)) / (await msOf(() => fill(port, first, keys, 1))))
  const memoryMiB = Math.max(...(await Promise.all(ports.map((_, n) => memoryOf(pidOf(n)))))) || null
  const aFollower = async (): Promise<number> => ((await leaderAmong(servers)) + 1) % ports.length
  const found = (n: number, i: number): Promise<unknown> => answerTo(ports[n]!, 'kv/range', { key: keyOf(i), serializable: true }, hasKey)

  const killed = await aFollower()
  await kill(killed)
  start(killed)
  const firstGetMs = await msOf(() => found(killed, first))
  await Promise.all(ports.map((_, n) => kill(n)))
  for (const n of ports.keys()) start(n)
  const firstPutMs = await msOf(() => answerTo(port, 'kv/put', { key: keyOf(0), value }))
  const empty = await aFollower()
  tell(`${JSON.stringify({ keys, putsPerSecond, memoryMiB, firstGetMs, firstPutMs })}; now a server gets an empty disk`)
  const feedMs = await msOf(() => replaceDisk(empty).then(() => found(empty, keys - 1)))
  return { keys, putsPerSecond, memoryMiB, firstGetMs, firstPutMs, feedMs }
}

/** Deletes all keys with one command, and waits until each server has applied it. */
export const emptied = async (servers: Servers): Promise<Emptied> => {
  const port = servers.ports[await leaderAmong(servers)]!
  const term = async (): Promise<number> => Number((await statusAt(port)).raftTerm)
  const before = await term()
  const deleteMs = await msOf(async () => {
    await post(port, 'kv/deleterange', { key: base64('size/'), range_end: base64('size0') })
    await Promise.all(servers.ports.map((each) => answerTo(each, 'kv/range', { key: keyOf(0) }, (answer) => !hasKey(answer))))
  })
  return { deleteMs, elections: electionsBetween(before, await term()) }
}
