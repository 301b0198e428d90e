import { inDirectory } from './processes.js'
import { builtClient, measureAt } from './etcd.js'
import type { Measured } from './askOwn.js'
import { pause } from './served.js'
import { answerTo, leaderAmong, post, type Servers, statusAt } from './stores.js'
import { electionsBetween } from './elections.js'

/** Minutes of puts by etcd's client, 256 in flight, without a fault. */
export const steadyLoad = (servers: Servers, minutes: number): Promise<Measured & { readonly elections: number }> =>
  inDirectory(async (directory) => {
    const client = await builtClient(directory)
    const term = async (): Promise<number> => Number((await statusAt(servers.ports[await leaderAmong(servers)]!)).raftTerm)
    const before = await term()
    const measured = await measureAt(client, servers.ports, { operation: 'put', clients: 256, seconds: 60 * minutes })
    return { ...measured, elections: electionsBetween(before, await term()) }
  })

const clients = 16
/** The clients write for so long before each kill, and after it. */
const loadMs = 100

/** Kills the leader with SIGKILL while clients of the other two servers put keys, each once. They never retry. */
export const killsUnderLoad = async (
  servers: Servers,
  kills: number,
): Promise<Readonly<Record<'puts' | 'failed' | 'lost' | 'twice', number>>> => {
  const counts = { puts: 0, failed: 0, lost: 0, twice: 0 }
  const encoded = (text: string): string => Buffer.from(text).toString('base64')
  for (let kill = 0; kill < kills; kill++) {
    const leader = await leaderAmong(servers)
    const others = servers.ports.filter((_, n) => n !== leader)
    const acknowledged: string[] = []
    let untilMs = Infinity
    const write = async (client: number): Promise<void> => {
      while (performance.now() < untilMs) {
        const key = encoded(`kill/${kill}/${counts.puts++}`)
        if ((await post(others[client % 2]!, 'kv/put', { key })) === null) counts.failed++
        else acknowledged.push(key)
      }
    }
    const writing = Promise.all(Array.from({ length: clients }, (_, client) => write(client)))
    await pause(loadMs)
    await servers.kill(leader)
    untilMs = performance.now() + loadMs
    await writing
    const all = await answerTo(others[0]!, 'kv/range', { key: encoded(`kill/${kill}/`), range_end: encoded(`kill/${kill}0`) })
    const { kvs = [] } = JSON.parse(all) as { readonly kvs?: ReadonlyArray<{ readonly key: string; readonly version: string }> }
    const found = new Set(kvs.map(({ key }) => key))
    counts.lost += acknowledged.filter((key) => !found.has(key)).length
    counts.twice += kvs.filter(({ version }) => version !== '1').length
    servers.start(leader)
  }
  return counts
}
