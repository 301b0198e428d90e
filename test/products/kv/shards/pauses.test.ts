import { expect, it } from '@jest/globals'
import { distinct, mergeMap } from 'rxjs'
import { key } from '../../../../src/products/service/key.js'
import { createClient } from '../../../../streams/products/kv/client/createClient.js'
import { defaultTuning } from '../../../../streams/server/options/options.js'
import type { ShardedServer } from '../../../../streams/products/kv/shards/shardedServer.js'
import { shardedTransport } from '../../../../streams/products/kv/shards/shardedTransport.js'
import { machinesOf } from './cluster.js'

const five = ['n1', 'n2', 'n3', 'n4', 'n5']
const rounds = 10

/**
 * Five machines run three shards, and a client writes to each. In each round a machine is drained or comes back. One is
 * killed within 60 ms of a transfer or of a change of members. Gives the longest time that a write took.
 */
const longestPauseMs = (seed: number): number => {
  const { scheduler, random, servers, start, crash, run, server } = machinesOf(five, {}, seed, { writeMs: 15, tellsEnds: true })
  const below = (limit: number): number => Math.floor(random() * limit)
  const anyId = (): string => five[below(5)]!
  let [stepsToKill, kills, longestMs] = [0, 0, 0]

  const kill = (): void => {
    const id = anyId()
    kills++
    crash(id)
    scheduler.schedule(() => void start(id, five, watch), below(700))
  }
  const watch = ({ servers$ }: ShardedServer): void =>
    void servers$
      .pipe(
        mergeMap((replicas) => replicas.values()),
        distinct(),
        mergeMap(({ raft }) => raft.inspect$),
      )
      .subscribe(({ event: { _tag } }) => {
        if ((_tag === 'TransferRequested' || _tag === 'MembershipRequested') && --stepsToKill === 0) scheduler.schedule(kill, below(60))
      })
  const write = (prefix: string): void => {
    const client = createClient({ transport: shardedTransport((id) => servers.get(id), { scheduler }), endpoints: five, scheduler, random })
    const put = (): void => {
      const askedAt = scheduler.now()
      client.execute({ _tag: 'Put', key: key(`${prefix}x`), value: Uint8Array.of(1), prevKv: false }).subscribe(({ _tag }) => {
        if (kills > 0) longestMs = Math.max(longestMs, _tag === 'Done' ? scheduler.now() - askedAt : Infinity)
        scheduler.schedule(put, 30)
      })
    }
    put()
  }

  for (const id of five) start(id, five, watch)
  run(3_000)
  for (const prefix of ['/a/', '/b/']) server('n1').divide(prefix)
  run(5_000)
  for (const prefix of ['/', '/a/', '/b/']) write(prefix)
  run(1_000)
  for (let round = 0, moved = ''; round < rounds; round++) {
    stepsToKill = 1 + below(3)
    const asked = server(anyId())
    const steps$ = round % 2 === 0 ? asked.drain((moved = anyId())) : asked.join(moved)
    steps$.subscribe({ error: () => undefined })
    run(1_000)
    stepsToKill = 0
    run(1_000)
  }
  expect(kills).toBeGreaterThan(rounds / 2)
  return longestMs
}

// Few seeds fail if a follower without a leader ignores the end of a process. Seed 5 does.
// More: SEEDS=$(seq -s, 100) npm run jest -- test/products/kv/shards/pauses.test.ts
const seeds = (process.env['SEEDS'] ?? '5').split(',').map(Number)

it.each(seeds)('no write waits for an election timeout while replicas move and machines are killed: seed %p', (seed) => {
  expect(longestPauseMs(seed)).toBeLessThan(defaultTuning.electionTimeoutMs.min)
})
