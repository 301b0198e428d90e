import { filter, interval, map, merge } from 'rxjs'
import { checking } from '../../../../streams/testingInBrowsers.js'
import { standsInTime } from '../../../../streams/testing/checkers/electionTimeouts.js'
import type { Network } from '../../../../streams/network/network.js'
import { messageByteLength } from '../../../../streams/wire/message.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import { withThinLinks } from '../../../../streams/testing/simulate/thinLinks.js'
import { cluster, leading, now, seen } from '../../../server/cluster.js'
import { appendEntriesReply } from '../../../raft/servers.js'
import type { Scenario } from './scenario.js'

const ids = ['n1', 'n2', 'n3']

/** A leader is cut off while a follower's long command keeps arriving there. The others elect a rival, and write. */
export const lateBytes: Scenario = {
  name: 'late bytes',
  checks: ['stale read'],
  run: (seed) => {
    const leases = seed % 2 === 0 ? { maxClockDrift: 0.1 } : null
    const { create, network, run, scheduler } = cluster({ seed, server: { tolerateSlowness: true, forwardProposals: true, leases } })
    const servers = ids.map((id, i) =>
      create(id, {
        network: withThinLinks(network.join(id), { bytesPerMs: () => 125, sizeOf: messageByteLength, scheduler }),
        storage: memoryStorage(ids, { scheduler, incarnation: String(i + 1).repeat(32) }),
      }),
    )
    for (const server of servers) server.start()
    run(3_000)
    const deposed = leading(servers)
    const others = servers.filter((server) => server !== deposed)
    others[0]!.propose('x'.repeat(1_000_000))
    run(20)
    network.isolate(deposed.id)
    run(4_000)
    leading(others).propose('newer')
    run(100)
    if (now(deposed.role$) !== 'Leader') throw new Error('The bytes have not let the leader keep the lead.')
    const answers = seen(deposed.readIndex({ consistency: leases === null ? 'linearizable' : 'lease' }), ({ _tag }) => _tag)
    run(200)
    deposed.propose('flushes the reads')
    run(200)
    return answers.includes('Read') ? [{ check: 'stale read', why: `${deposed.id} confirms a read after its rival has written` }] : []
  },
}

/** The requests of n1 for votes are lost. Stray messages give the checker steps to see. */
export const lostVotes: Scenario = {
  name: 'lost votes',
  checks: ['stands in time'],
  run: (seed) => {
    const { create, network, run, scheduler } = cluster({
      seed,
      server: { tolerateSlowness: true },
      storage: { writeMs: seed % 2 === 0 ? 400 : 5 },
    })
    const stray$ = interval(20, scheduler).pipe(map(() => ({ _tag: 'Received', message: appendEntriesReply({ term: 0 }) }) as const))
    const lossy =
      (id: string): Network =>
      (message$, user) =>
        merge(
          network.join(id)(message$.pipe(filter(({ _tag }) => _tag !== 'RequestVote' && (id === 'n1' || _tag !== 'PreVote'))), user),
          stray$,
        )
    const servers = ids.map((id) => create(id, { network: lossy(id) }))
    const violations = seen(servers[0]!.inspect$.pipe(checking(standsInTime(() => 600))), ({ message }) => message)
    for (const server of servers) server.start()
    run(10_000)
    return violations.slice(0, 1).map((why) => ({ check: 'stands in time', why }))
  },
}
