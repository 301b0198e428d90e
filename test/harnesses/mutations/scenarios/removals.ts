import { noMembers } from '../../../../src/raft/state/configuration.js'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import { memoryNetwork } from '../../../../streams/network/memory/memoryNetwork.js'
import { createRaft } from '../../../../streams/server/createRaft.js'
import type { Membership } from '../../../../streams/server/contract/membershipRequest.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import { seeded } from '../../../../streams/testing/random.js'
import { findings, type Scenario, spread } from './scenario.js'

const founders = ['n1', 'n2', 'n3']

/** Three servers of which n1 leads, and n4 with these first members. Counts the notices that n4 reports. */
const begun = (seed: number, firstOfN4: Parameters<typeof memoryStorage>[0]) => {
  const random = seeded(spread(seed))
  const scheduler = new VirtualScheduler()
  const network = memoryNetwork({ scheduler, random, delayMs: { min: 1, max: 5 } })
  const make = (id: string, first: typeof firstOfN4) =>
    createRaft({ id, network: network.join(id), storage: memoryStorage(first), scheduler, random })
  const servers = [...founders.map((id) => make(id, founders)), make('n4', firstOfN4)]
  let notices = 0
  servers[3]!.rejected$.subscribe(({ kind }) => kind === 'removed' && notices++)
  const run = (): void => scheduler.runUntil(scheduler.now() + 3_000)
  network.isolate('n4')
  for (const server of servers) server.start()
  run()
  network.heal()
  for (const server of servers) server.transferLeadership('n1')
  run()
  const change = (membership: Membership): void => {
    servers[0]!.changeMembership(membership)
    run()
  }
  return { network, run, change, notices: () => notices, end: () => servers.forEach((server) => server.kill()) }
}

interface Story {
  readonly name: string
  readonly notices: number
  readonly first?: ReadonlyArray<string>
  readonly play: (cluster: ReturnType<typeof begun>) => void
}

const stories: ReadonlyArray<Story> = [
  {
    name: 'a learner is removed, added and removed again',
    notices: 2,
    play: ({ change }) => {
      for (let i = 0; i < 2; i++) [{ add: ['n4'] }, { demote: ['n4'] }, { remove: ['n4'] }].forEach(change)
    },
  },
  {
    name: 'a voter is removed while it is cut off',
    notices: 1,
    play: ({ network, change, run }) => {
      change({ add: ['n4'] })
      network.isolate('n4')
      change({ remove: ['n4'] })
      network.heal()
      run()
    },
  },
  {
    name: 'a voter reaches only a member that has missed its addition',
    notices: 0,
    play: ({ network, change, run }) => {
      network.isolate('n3')
      change({ add: ['n4'] })
      network.heal()
      for (const id of ['n1', 'n2']) network.isolate(id)
      run()
    },
  },
  { name: 'an empty server that names itself waits to be added', notices: 0, first: [...founders, 'n4'], play: () => undefined },
]

/** A removed server is told once, and no other server is. The seed chooses the story. */
export const removals: Scenario = {
  name: 'removals',
  checks: ['told of its removal'],
  run: (seed) => {
    const { name, notices, first = noMembers, play } = stories[seed % stories.length]!
    const [cluster, found] = [begun(seed, first), findings()]
    play(cluster)
    cluster.end()
    if (cluster.notices() !== notices) found.say('told of its removal', `${name}: ${cluster.notices()} notices, not ${notices}`)
    return found.violations()
  },
}
