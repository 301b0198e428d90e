import { createClient } from '../streams/kv.js'
import { httpTransport } from '../streams/node.js'
import { median } from './measure.js'
import { tell } from './report.js'
import { pause, served, wholeWithinMs } from './served.js'

interface Group {
  readonly group: number
  readonly prefix: string
  readonly keys: string
  readonly leader: string
  readonly wanted: ReadonlyArray<string>
  readonly replicas: Readonly<Record<string, string>>
}

const isSettled = ({ keys, wanted, replicas }: Group): boolean =>
  keys === 'Held' && Object.keys(replicas).length === wanted.length && wanted.every((id) => replicas[id] === 'Member')

/** Waits until the shards of these prefixes have their keys, and are on all machines. */
export const settledShards = async (urls: ReadonlyMap<string, string>, prefixes: ReadonlyArray<string>): Promise<ReadonlyArray<Group>> => {
  const withinMs = wholeWithinMs + 1_000 * prefixes.length
  for (const untilMs = performance.now() + withinMs; performance.now() < untilMs;) {
    const map = await fetch(`${urls.get('n1')!}/v1/shards`).then(
      async (response) => (await response.json()) as { readonly groups?: ReadonlyArray<Group> },
      () => null,
    )
    const groups = map?.groups ?? []
    const shards = groups.filter(({ prefix }) => prefixes.includes(prefix))
    const isSpread = new Set(shards.flatMap(({ wanted }) => wanted)).size === urls.size
    if (groups.every(isSettled) && shards.length === prefixes.length && isSpread) return shards
    await pause(200)
  }
  throw new Error(`the shards are not on all machines within ${withinMs} ms`)
}

/** Reads these pages of metrics. Gives a function that adds up a metric of all of them. */
export const sumsAt = async (metrics: ReadonlyArray<string>): Promise<(name: string) => number> => {
  const texts = await Promise.all(metrics.map(async (url) => (await fetch(url)).text()))
  return (name) => texts.reduce((sum, text) => sum + Number(new RegExp(`^${name}\\S* (.*)$`, 'm').exec(text)?.[1]), 0)
}

const putsEach = 960
const warmUpPuts = 20_000
/** The load of a shard in `machines`. Collections of the heap fall into some rounds, so there are more of them. */
const full = { inFlight: 64, puts: 12_288, timesRounds: 3 }
/** The same groups run in each measurement. Their heartbeats are rare, so that these do not hide a difference. */
const quiet = ['--heartbeat-ms', '1000', '--election-timeout-ms', '3000-6000']

/** Microseconds, by the number of shards that get puts. */
export interface PutTimes {
  /** Each shard has 64 puts in flight all the time. */
  readonly fullLoad: Readonly<Record<number, number>>
  /** Each shard has one put in flight all the time. */
  readonly allBusy: Readonly<Record<number, number>>
  /** One put is in flight, and the shards take turns. */
  readonly inTurn: Readonly<Record<number, number>>
  /** As many puts are in flight as there are shards in all. Those of one shard make batches. */
  readonly divided: Readonly<Record<number, number>>
}

/** The processor time of a put, for three processes of `rxraft serve` together. */
export const usPerPut = (counts: ReadonlyArray<number>, fewRounds: number): Promise<PutTimes> => {
  const prefixes = Array.from({ length: Math.max(...counts) }, (_, i) => `/${i}/`)
  return served(
    () => [...quiet, '--shards', prefixes.join()],
    async ({ urls }) => {
      await settledShards(urls, prefixes)
      const transport = httpTransport()
      const client = createClient({ transport, endpoints: [...urls.values()], attemptTimeoutMs: 20_000, timeoutMs: 60_000 })
      const metrics = [...urls.values()].map((url) => `${url}/groups/0/metrics`)
      const cpuSeconds = async (): Promise<number> => (await sumsAt(metrics))('process_cpu_seconds_total')
      const put = async (shards: number, inFlight: number, puts = putsEach): Promise<number> => {
        const one = async (first: number): Promise<void> => {
          for (let n = first; n < puts; n += inFlight) await client.put(`${prefixes[n % shards]!}${n}`, 'v'.repeat(256))
        }
        const before = await cpuSeconds()
        await Promise.all(Array.from({ length: inFlight }, (_, first) => one(first)))
        return (1e6 * ((await cpuSeconds()) - before)) / puts
      }
      const byCount = async (measure: (shards: number) => Promise<number>, rounds = fewRounds): Promise<Record<number, number>> => {
        const times = new Map(counts.map((count): [number, number[]] => [count, []]))
        for (let round = 0; round < rounds; round++) for (const [count, all] of times) all.push(await measure(count))
        const medians = Object.fromEntries(Array.from(times, ([count, all]) => [count, Math.round(median(all))]))
        tell(`µs by the number of shards: ${JSON.stringify(medians)}`)
        return medians
      }
      await put(prefixes.length, prefixes.length, warmUpPuts)
      const times = {
        allBusy: await byCount((shards) => put(shards, shards)),
        inTurn: await byCount((shards) => put(shards, 1)),
        divided: await byCount((shards) => put(shards, prefixes.length, 4 * putsEach)),
        fullLoad: await byCount((shards) => put(shards, shards * full.inFlight, full.puts), full.timesRounds * fewRounds),
      }
      client.close()
      transport.close()
      return times
    },
  )
}
