import { expect, it } from '@jest/globals'
import { NEVER, of } from 'rxjs'
import { logIndex } from '../../../src/raft/ids.js'
import { createRaft, memoryStorage, scanMachine } from '../../../streams/index.js'
import type { Network } from '../../../streams/raft/network/network.js'
import { record } from '../../kv/server/cluster.js'
import { seededRandom, virtualTime } from '../../virtualTime.js'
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
    const answer = () => (i === 0 ? of(Uint8Array.of(1)) : NEVER)
    return createRaft({ id, network: i === 0 ? joined : older, storage, stateMachine, answer, scheduler, random })
  })
  const rejected = record(servers[0]!.rejected$).values
  for (const server of servers) server.start()
  run(5_000)
  const asked = record(servers[1]!.ask('n1', Uint8Array.of(0)) ?? NEVER).values
  run(100)
  const { commitIndex, lastRuns } = now(servers[0]!.state$)!
  return { rejected, asked, lastRuns, takesPart: commitIndex > logIndex(0) }
}

it('a server takes no part beside a release before 0.8.0, and names both ways out once for each peer', () => {
  const { rejected, takesPart, lastRuns, asked } = beside(7)
  expect([takesPart, lastRuns, asked]).toEqual([false, [], []])
  const reason = expect.stringMatching(/to 0\.8\.0 first, or stop all of them/)
  expect(rejected.toSorted((a, b) => a.from!.localeCompare(b.from!))).toMatchObject([
    { from: 'n2', reason },
    { from: 'n3', reason },
  ])
})

it.each([8, 'no run'] as const)('a server works with peers that announce %s', (version) => {
  expect(beside(version)).toMatchObject({ takesPart: true, rejected: [] })
})
