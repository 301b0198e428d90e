import { median } from './measure.js'
import { tell } from './report.js'
import { pause, requestTimeoutMs, wholeWithinMs } from './served.js'
import { leaderAmong, post, type Servers } from './stores.js'

/** The times without a write after the kills, in milliseconds. */
export interface Failover {
  readonly kills: number
  readonly medianMs: number
  readonly p90Ms: number
  readonly p99Ms: number
  readonly worstMs: number
}

/** The interval between two new writes. They do not wait for earlier answers. */
const writeEveryMs = 4
/** The writes begin so long before each kill. */
const loadMs = 200
const put = { key: 'AQ==', value: Buffer.alloc(256).toString('base64') }

/** SIGKILL closes the connections of a process. After SIGSTOP it is silent, like a machine without power. */
export type Fault = 'SIGKILL' | 'SIGSTOP'

/**
 * Writes at the followers, and sends the leader the signal meanwhile. Gives the time from then until a write that began
 * after it is acknowledged. The leader has ended afterwards.
 */
const withoutWrite = async ({ ports, pidOf, kill }: Servers, leader: number, fault: Fault): Promise<number> => {
  const others = ports.filter((_, n) => n !== leader)
  const beganAt = performance.now()
  let faultAt: number | undefined
  let writtenMs: number | undefined
  for (let n = 0; writtenMs === undefined; n++) {
    const since = faultAt
    void post(others[n % others.length]!, 'kv/put', put, requestTimeoutMs).then((answer) => {
      if (answer !== null && since !== undefined) writtenMs ??= performance.now() - since
    })
    if (faultAt === undefined && performance.now() - beganAt > loadMs) {
      faultAt = performance.now()
      process.kill(pidOf(leader), fault)
    }
    if (performance.now() - beganAt > wholeWithinMs) throw new Error(`no write within ${wholeWithinMs} ms`)
    await pause(writeEveryMs)
  }
  await kill(leader)
  return writtenMs
}

/** Takes the leader away, again and again. It is started again, and catches up before the next time. */
export const failover = async (servers: Servers, kills: number, fault: Fault): Promise<Failover> => {
  const times: number[] = []
  while (times.length < kills) {
    const leader = await leaderAmong(servers)
    const ms = Math.round(await withoutWrite(servers, leader, fault))
    times.push(ms)
    if (ms > 5 * median(times)) tell(`kill ${times.length} took ${ms} ms, until ${new Date().toISOString()}`)
    servers.start(leader)
    if (times.length % 50 === 0) tell(`${times.length} kills`)
  }
  times.sort((a, b) => a - b)
  const at = (part: number): number => times[Math.ceil(part * kills) - 1]!
  return { kills, medianMs: median(times), p90Ms: at(0.9), p99Ms: at(0.99), worstMs: at(1) }
}
