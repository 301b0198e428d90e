import { describe, expect, it } from '@jest/globals'
import { anonymous } from '../../../../src/products/kv/command.js'
import { encodeRequest } from '../../../../src/products/kv/requestCodec.js'
import { electionWaitMs } from '../../../../streams/products/kv/gateway/election.js'
import { gateway } from '../../../../streams/products/kv/gateway/gateway.js'
import { peersOf } from '../../../../streams/products/kv/gateway/peers.js'
import { createKvServer } from '../../../../streams/products/kv/server/kvServer.js'
import { memoryNetwork } from '../../../../streams/network/memory/memoryNetwork.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import { ids, last, record } from '../server/cluster.js'
import { seededRandom } from '../../../virtualTime.js'
import { put } from './scripted.js'

const bounds = { leaderWaitMs: 4_000, maxRequests: 10, maxWatches: 1, maxWatchBehind: 1, watchHeartbeatMs: 1_000 }

/** Three voters with a leader, and n4, which no one has added. The network reports when a process has ended. */
const begun = (seed = 1) => {
  const scheduler = new VirtualScheduler()
  const random = seededRandom(seed)
  const network = memoryNetwork({ scheduler, random, delayMs: { min: 2, max: 4 }, tellsEnds: true })
  const start = (id: string, members: ReadonlyArray<string>) => {
    const server = createKvServer({ id, network: network.join(id), storage: memoryStorage(members), scheduler, random })
    server.start()
    const door = gateway({ ...bounds, scheduler, server, peers: peersOf({ server, scheduler, isRebuilding: () => false }) })
    const write = () => record(door.batch([encodeRequest({ caller: anonymous, command: put })], 1_000))
    return { id, server, door, write, state: () => last(server.raft.state$)! }
  }
  const voters = ids.map((id) => start(id, ids))
  const stranger = start('n4', [])
  const run = (forMs: number): void => scheduler.runUntil(scheduler.now() + forMs)
  const runUntil = (isSo: () => boolean): void => {
    for (let ms = 0; ms < 2_000 && !isSo(); ms++) run(1)
    expect(isSo()).toBe(true)
  }
  run(2_000)
  const leader = voters.find(({ state }) => state().role._tag === 'Leader')!
  return { network, run, runUntil, leader, followers: voters.filter((one) => one !== leader), stranger }
}

describe('a batch during an election', () => {
  it.each([1, 2, 3])('waits if the process of the leader has ended: the winner takes it, the other names the winner (%i)', (seed) => {
    const { run, runUntil, leader, followers } = begun(seed)
    leader.server.kill()
    runUntil(() => followers.every(({ state }) => state().counters.leaderEndedAt !== null))
    const outcomes = followers.map(({ write }) => write())
    run(electionWaitMs - 1)
    const winner = followers.findIndex(({ state }) => state().role._tag === 'Leader')
    expect(outcomes[winner]!.values).toMatchObject([{ _tag: 'Replied', replies: [{ _tag: 'Written' }] }])
    expect(outcomes[1 - winner]!.values).toEqual([{ _tag: 'NotLeader', leader: followers[winner]!.id }])
  })

  it('waits at a leader that hands over, until that can name the next one', () => {
    const { run, runUntil, leader, followers } = begun()
    leader.server.raft.transferLeadership(followers[0]!.id).subscribe()
    runUntil(() => leader.state().role._tag === 'Follower')
    const outcome = leader.write()
    run(electionWaitMs - 1)
    expect(outcome.values).toEqual([{ _tag: 'NotLeader', leader: followers[0]!.id }])
  })

  it('waits for a limited time at a server that is cut off, and not at all for stale reads or after a stop', () => {
    const { run, network, followers } = begun()
    const { id, write, door, server } = followers[0]!
    network.isolate(id)
    run(1_000)
    const outcome = write()
    run(electionWaitMs - 1)
    expect([outcome.values, record(door.notLeader({ consistency: 'stale' })).values]).toEqual([[], [null]])
    run(1)
    expect(outcome.values).toEqual([{ _tag: 'NotLeader', leader: null }])
    const stopped = write()
    server.kill()
    run(1)
    expect(stopped.values).toEqual([{ _tag: 'NotLeader', leader: null }])
  })

  it('does not wait at a server that has a leader, or no vote', () => {
    const { leader, followers, stranger } = begun()
    expect(followers[0]!.write().values).toEqual([{ _tag: 'NotLeader', leader: leader.id }])
    expect(stranger.write().values).toEqual([{ _tag: 'NotLeader', leader: null }])
  })
})
