import { describe, expect, it } from '@jest/globals'
import { concatMap, map, NEVER, of, timer } from 'rxjs'
import { defaultHealing } from '../../../src/raft/autopilot/healing.js'
import { reasonAmong } from '../../../src/raft/conditions.js'
import { nodeId } from '../../../src/raft/ids.js'
import { noMembers } from '../../../src/raft/state/configuration.js'
import { VirtualScheduler } from '../../../streams/base/time/heapScheduler.js'
import { createRaft, type StateMachine } from '../../../streams/index.js'
import { Autopilot } from '../../../streams/replica/autopilot/autopilot.js'
import { type ClusterRecord, noCluster } from '../../../src/raft/autopilot/clusterRecord.js'
import { Conditions } from '../../../streams/server/life/conditions.js'
import { memoryStorage } from '../../../streams/storage/memory/memoryStorage.js'

/** A single replica whose state machine needs 20 ms for a command. `start` keeps its disk. */
const replica = (leaderNoop = true) => {
  const scheduler = new VirtualScheduler()
  const disk = memoryStorage(noMembers, { incarnation: '1'.repeat(32) })
  let record: ClusterRecord = noCluster
  const start = () => {
    const autopilot = new Autopilot({
      id: nodeId('n1'),
      cluster: 'shop',
      peers: new Map([[nodeId('n1'), { host: 'n1.example', port: 7501 }]]),
      mayFound: true,
      heals: null,
      healing: defaultHealing,
      port: { address: () => ({ host: 'n1.example', port: 7501 }), network: () => () => NEVER, probe: () => NEVER },
      storage: disk,
      record: { read: () => of(record), write: (next) => of((record = next)) },
      conditions: new Conditions(),
      scheduler,
    })
    let applied = 0
    const stateMachine: StateMachine<Uint8Array, number> = (apply$) =>
      apply$.pipe(concatMap(({ index }) => timer(20, scheduler).pipe(map(() => ({ index, result: ++applied })))))
    const raft = createRaft({
      id: 'n1',
      network: autopilot.network,
      storage: autopilot.storage,
      stateMachine,
      leaderNoop,
      scheduler,
    })
    autopilot.steer(raft)
    raft.start()
    return {
      kill: () => raft.kill(),
      propose: (count: number) => Array.from({ length: count }, () => raft.propose(new Uint8Array(1))),
      /** Lets 100 ms pass. */
      look: () => (scheduler.runUntil(scheduler.now() + 100), { applied, why: reasonAmong(autopilot.conditions()) }),
    }
  }
  const first = start()
  looks(first, 20)
  return { first, start }
}

const looks = <A>({ look }: { readonly look: () => A }, count: number): ReadonlyArray<A> => Array.from({ length: count }, look)

describe('a replica with a slow state machine', () => {
  it.each([true, false])('is ready after a restart only when it has applied its log, with leaderNoop: %p', (leaderNoop) => {
    const { first, start } = replica(leaderNoop)
    first.propose(200)
    looks(first, 50)
    first.kill()
    expect(looks(start(), 60).find(({ why }) => why === null)).toEqual({ applied: 200, why: null })
  })

  it('stays ready while it keeps up, although it is always more than a second behind', () => {
    const { first } = replica()
    first.propose(70)
    const seen = Array.from({ length: 200 }, () => (first.propose(5), first.look().why))
    expect(new Set(seen)).toEqual(new Set([null]))
  })

  it('is not ready while a read waits for seconds, and then ready again', () => {
    const { first } = replica()
    first.propose(400)
    const seen = looks(first, 90).map(({ why }) => why)
    expect(new Set(seen.slice(30, 75))).toEqual(new Set(['n1 leads, but it cannot serve a read within a second.']))
    expect(seen.at(-1)).toBeNull()
  })
})
