import { noMembers } from '../../../../src/raft/state/configuration.js'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import { memoryNetwork } from '../../../../streams/network/memory/memoryNetwork.js'
import { createRaft } from '../../../../streams/server/createRaft.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import { seeded } from '../../../../streams/testing/random.js'
import { findings, type Scenario, spread } from './scenario.js'

const voters = ['n1', 'n2', 'n3']

/**
 * Only n1 has the entry that promotes n4. The next leader reaches only n4, and is lost. The three servers that are left
 * are a majority with and without the promotion, so one of them must be elected. Odd seeds have no `leaderNoop`: there
 * the leader has a command from its former term to send.
 */
export const lostPromotion: Scenario = {
  name: 'lost promotion',
  checks: ['elected after a lost promotion'],
  run: (seed) => {
    const [scheduler, random, found] = [new VirtualScheduler(), seeded(spread(seed)), findings()]
    const network = memoryNetwork({ scheduler, random, delayMs: { min: 2, max: 5 } })
    const leaderNoop = seed % 2 === 0
    const roles = new Map<string, string>()
    const servers = [...voters, 'n4'].map((id) => {
      const storage = memoryStorage(voters.includes(id) ? voters : noMembers)
      const server = createRaft({ id, network: network.join(id), storage, leaderNoop, scheduler, random })
      server.role$.subscribe((role) => roles.set(id, role))
      server.start()
      return server
    })
    const run = (ms: number): void => scheduler.runUntil(scheduler.now() + ms)
    const leaderBut = (other: string) => servers.find(({ id }) => id !== other && roles.get(id) === 'Leader')
    run(3_000)
    for (const server of servers) server.transferLeadership('n1')
    run(1_000)
    servers[0]!.propose(new Uint8Array(1))
    for (const change of [{ add: ['n4'] }, { demote: ['n4'] }, { promote: ['n4'] }]) {
      run(1_000)
      if ('promote' in change) network.isolate('n1')
      servers[0]!.changeMembership(change)
    }
    /** The next leader, which from its first moment on reaches only n4. */
    const nextLeader = () => {
      for (let ms = 0; ms < 6_000 && leaderBut('n1') === undefined; ms++) run(1)
      const leader = leaderBut('n1')!
      for (const id of voters) if (id !== leader.id) network.isolate(id)
      return leader
    }
    const second = nextLeader()
    if (!leaderNoop) {
      second.propose(new Uint8Array(1))
      run(2_000) // It steps down, and only its log can win again.
      for (const id of ['n2', 'n3']) network.rejoin(id)
      nextLeader()
    }
    run(50)
    second.kill()
    run(1_000)
    network.heal()
    run(6_000)
    if (leaderBut(second.id) === undefined) found.say('elected after a lost promotion', `only ${second.id} is lost, and no server leads`)
    for (const server of servers) server.kill()
    return found.violations()
  },
}
