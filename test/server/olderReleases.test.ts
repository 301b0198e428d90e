import { expect, it } from '@jest/globals'
import { concatMap, of } from 'rxjs'
import { logIndex, nodeId, term } from '../../src/raft/ids.js'
import { votersOnly } from '../../src/raft/state/configuration.js'
import { configurationEntry } from '../../src/raft/state/entry.js'
import { createRaft, memoryStorage, scanMachine } from '../../streams/index.js'
import { router } from '../../streams/loop/router.js'
import type { Network } from '../../streams/network/network.js'
import { record } from '../products/kv/server/cluster.js'
import { seededRandom, virtualTime } from '../virtualTime.js'
import { appendEntries, persist } from '../raft/servers.js'
import { now } from './cluster.js'

const ids = ['n1', 'n2', 'n3']

/** Three servers on a network without a greeting. The runs of n2 and n3 announce this version, or there are none. */
const beside = (version: number | 'no run') => {
  const { scheduler, random, network, run } = virtualTime(seededRandom(1))
  const servers = ids.map((id, i) => {
    const joined = network.join(id)
    const older: Network = (message$, { run, ...user } = null!) =>
      joined(message$, version === 'no run' ? user : { ...user, run: () => ({ ...run!(), version }) })
    const storage = memoryStorage(ids, { incarnation: String(i).repeat(32) })
    const stateMachine = scanMachine((sum: number, n: number) => sum + n, 0)
    return createRaft({ id, network: i === 0 ? joined : older, storage, stateMachine, scheduler, random })
  })
  const rejected = record(servers[0]!.rejected$).values
  for (const server of servers) server.start()
  run(5_000)
  const { commitIndex, lastRuns } = now(servers[0]!.state$)!
  return { rejected, lastRuns, takesPart: commitIndex > logIndex(0) }
}

it('a server takes no part beside a release before 0.9.0, and names both ways out once for each peer', () => {
  const { rejected, takesPart, lastRuns } = beside(8)
  expect([takesPart, lastRuns]).toEqual([false, []])
  const reason = expect.stringMatching(/to 0\.9\.0 first, or stop all of them/)
  expect(rejected.toSorted((a, b) => a.from!.localeCompare(b.from!))).toMatchObject([
    { from: 'n2', reason },
    { from: 'n3', reason },
  ])
})

it.each([9, 'no run'] as const)('a server works with peers that announce %s', (version) => {
  expect(beside(version)).toMatchObject({ takesPart: true, rejected: [] })
})

it.each([
  [8, 0],
  [9, 1],
])('of a message of cluster version %d, the protocols beside Raft see %d', (version, count) => {
  const run = { number: 1, nonce: 'a'.repeat(32), found: 0, written: 0, version }
  const seen: unknown[] = []
  const event$ = of({ _tag: 'Received', message: appendEntries({}), run } as const)
  const forRaft = record(event$.pipe(router({ value: null }, [{ watch: (arrived) => seen.push(arrived) }]))).values
  expect([seen.length, forRaft.length]).toEqual([count, 1])
})

it('a leader without `leaderNoop` raises an older log that ends in a joint configuration, since commands may wait for that', () => {
  const { scheduler, random, network, run } = virtualTime(seededRandom(1))
  const older = (...voters: ReadonlyArray<string>) => ({ ...votersOnly(voters.map(nodeId)), version: 5 })
  const entries = [configurationEntry(term(1), { _tag: 'Joint', old: older('n1'), new: older(...ids) })]
  const servers = ids.map((id) => {
    const storage = memoryStorage(older('n1'))
    const write = persist(1, { firstIndex: 1, entries, hardState: { currentTerm: term(1), votedFor: null } })
    storage
      .open()
      .pipe(concatMap((open) => open.write([write])))
      .subscribe()
      .unsubscribe()
    return createRaft({ id, network: network.join(id), storage, scheduler, random, leaderNoop: false })
  })
  for (const server of servers) server.start()
  run(3_000)
  expect(now(servers[0]!.configuration$)).toMatchObject({ _tag: 'Simple', version: 10 })
})
