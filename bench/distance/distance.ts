import { spawnSync } from 'node:child_process'
import { randomBytes, randomInt } from 'node:crypto'
import type { EtcdOptions } from '../etcd.js'
import { say } from '../report.js'
import { pause } from '../served.js'
import { leaderAmong, post, statusAt } from '../stores.js'
import { atDistance, startEtcd, startStore, syncMs } from './clusters.js'

/* The latency of a store and of etcd if their servers are far apart, and each client is beside its server. */

const roundTripsMs = [2, 40]
const perSecond = 200
const warmUpSeconds = 5

/** `roundTrips` and `syncs` are the limit: the least that a request needs if it goes through a leader. */
const contests = [
  { title: 'read at the leader', method: 'range', isAtLeader: true, roundTrips: 1, syncs: 0 },
  { title: 'read at a follower', method: 'range', isAtLeader: false, roundTrips: 1, syncs: 0 },
  { title: 'write at the leader', method: 'put', isAtLeader: true, roundTrips: 1, syncs: 1 },
  { title: 'write at a follower', method: 'put', isAtLeader: false, roundTrips: 2, syncs: 1 },
] as const
type Contest = (typeof contests)[number]

interface Latency {
  readonly medianMs: number
  readonly p99Ms: number
  readonly failed: number
}

/** One kind of request at one distance. */
export interface DistanceRow {
  readonly roundTripMs: number
  readonly title: string
  readonly limitMs: number
  readonly rxraft: Latency
  readonly etcd: Latency
}

/** The milliseconds of one request. A failed request counts as endless. */
const timed = async (port: number, method: Contest['method']): Promise<number> => {
  const body = { key: btoa(`${randomInt(1_000)}`), ...(method === 'put' && { value: randomBytes(256).toString('base64') }) }
  const beganAt = performance.now()
  return (await post(port, `kv/${method}`, body)) === null ? Infinity : performance.now() - beganAt
}

/** Requests arrive at random times with a fixed mean rate, whether or not earlier ones have ended. */
const latencyAt = async (port: number, method: Contest['method'], seconds: number): Promise<Latency> => {
  const requests: Array<Promise<number>> = []
  let dueAt = performance.now()
  while (requests.length < perSecond * seconds) {
    dueAt -= (1_000 / perSecond) * Math.log(1 - Math.random())
    const waitMs = dueAt - performance.now()
    if (waitMs > 0) await pause(waitMs)
    requests.push(timed(port, method))
  }
  const times = (await Promise.all(requests)).sort((a, b) => a - b)
  const at = (part: number): number => Number(times[Math.ceil(part * times.length) - 1]!.toFixed(1))
  return { medianMs: at(0.5), p99Ms: at(0.99), failed: times.filter((ms) => ms === Infinity).length }
}

const measureAll = async (ports: ReadonlyArray<number>, seconds: number): Promise<ReadonlyArray<Latency>> => {
  await leaderAmong({ ports })
  await Promise.all(ports.flatMap((port) => [latencyAt(port, 'put', warmUpSeconds), latencyAt(port, 'range', warmUpSeconds)]))
  const latencies: Latency[] = []
  for (const { title, method, isAtLeader } of contests) {
    const leader = await leaderAmong({ ports })
    const port = ports[isAtLeader ? leader : (leader + 1) % ports.length]!
    const { raftTerm } = await statusAt(port)
    latencies.push(await latencyAt(port, method, seconds))
    if ((await statusAt(port)).raftTerm !== raftTerm) say(`  An election has disturbed "${title}". Measure again on a quiet machine.`)
  }
  return latencies
}

const printed = ({ medianMs, p99Ms, failed }: Latency): string =>
  `${medianMs} / ${p99Ms}${failed > 0 ? `, ${failed} failed` : ''}`.padEnd(16)

export const distance = async ({ etcd: program, seconds }: EtcdOptions): Promise<ReadonlyArray<DistanceRow>> => {
  for (const needed of [program, 'strace'])
    if (spawnSync(needed, ['--version']).status !== 0) throw new Error(`The part distance needs the program ${needed}. Install it first.`)
  const rows: DistanceRow[] = []
  for (const roundTripMs of roundTripsMs) {
    say(`\ndistance: round trips of ${roundTripMs} ms, syncs of ${syncMs} ms, ${perSecond} requests a second; median / p99 in ms`)
    const ours = await atDistance(startStore, roundTripMs, (ports) => measureAll(ports, seconds))
    const theirs = await atDistance(startEtcd(program), roundTripMs, (ports) => measureAll(ports, seconds))
    for (const [i, { title, roundTrips, syncs }] of contests.entries()) {
      const row = { roundTripMs, title, limitMs: roundTrips * roundTripMs + syncs * syncMs, rxraft: ours[i]!, etcd: theirs[i]! }
      say(`  ${title.padEnd(22)} rxraft ${printed(row.rxraft)} etcd ${printed(row.etcd)} limit ${row.limitMs}`)
      rows.push(row)
    }
  }
  return rows
}
