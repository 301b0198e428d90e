import { noMembers } from '../../../../src/raft/state/configuration.js'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import { memoryNetwork } from '../../../../streams/network/memory/memoryNetwork.js'
import { createRaft } from '../../../../streams/server/createRaft.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import { seeded } from '../../../../streams/testing/random.js'
import { traceChecker } from '../../../../streams/testing/trace/figure2/accepts.js'
import { lineOf } from '../../../../streams/testing/trace/lineOf.js'
import { findings, type Scenario, spread } from './scenario.js'

/**
 * Without pre-vote, a newcomer replaces n2 while one server of three, or two of five, are cut off. Then only they and
 * the newcomer are left. They do not know it, and it has the longest timeouts. It must be elected.
 */
export const unknownVoter: Scenario = {
  name: 'unknown voter',
  checks: ['newcomer elected', 'trace of a newcomer'],
  run: (seed) => {
    const random = seeded(spread(seed))
    const scheduler = new VirtualScheduler()
    const network = memoryNetwork({ scheduler, random, delayMs: { min: 1, max: 5 } })
    const behind = seed % 2 === 0 ? ['n3'] : ['n4', 'n5']
    const founders = ['n1', 'n2', 'n3', 'n4', 'n5'].slice(0, 2 * behind.length + 1)
    const [found, next] = [findings(), traceChecker()]
    const start = (id: string, first: Parameters<typeof memoryStorage>[0], electionPriority: number) => {
      const storage = memoryStorage(first)
      const server = createRaft({ id, network: network.join(id), storage, preVote: false, electionPriority, scheduler, random })
      server.inspect$.subscribe((step) => {
        const why = next(lineOf(step))
        if (why !== null) found.say('trace of a newcomer', why)
      })
      server.start()
      return server
    }
    const run = (): void => scheduler.runUntil(scheduler.now() + 6_000)
    const servers = founders.map((id) => start(id, founders, 100))
    const newcomer = start('n9', noMembers, 0)
    run()
    for (const server of servers) server.transferLeadership('n1')
    run()
    for (const id of behind) network.isolate(id)
    servers[0]!.changeMembership({ add: ['n9'], remove: ['n2'] })
    run()
    for (const server of servers) if (!behind.includes(server.id)) server.kill()
    let isElected = false
    newcomer.role$.subscribe((role) => (isElected = role === 'Leader'))
    network.heal()
    run()
    if (!isElected) found.say('newcomer elected', 'a majority runs, and n9 does not lead')
    for (const server of [...servers, newcomer]) server.kill()
    return found.violations()
  },
}
