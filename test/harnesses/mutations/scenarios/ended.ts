import { memoryNetwork } from '../../../../streams/network/memory/memoryNetwork.js'
import { createRaft, type Raft } from '../../../../streams/server/createRaft.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import { seeded } from '../../../../streams/testing/random.js'
import { traceChecker } from '../../../../streams/testing/trace/figure2/accepts.js'
import { lineOf } from '../../../../streams/testing/trace/lineOf.js'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import { utf8 } from '../../../../streams/wire/codec.js'
import { findings, type Scenario, spread } from './scenario.js'

const electedMs = 3_000
/** A refusal, the pause after it, and two elections. A message takes 1 ms. */
const replacedMs = 60
/** The news, and one election. */
const atOnceMs = 9

/**
 * The network tells servers when the process of another has ended. First it has reasons to err: connections are reset,
 * and a firewall refuses the calls between the leader and one follower, which forwards a command meanwhile. The leader
 * must stay. Then it is killed, and the others must replace it at once. So they must if the next one removes itself.
 */
export const ended: Scenario = {
  name: 'ended',
  checks: ['deposed while well', 'lost for nothing', 'replaced late', 'trace of ends'],
  run: (seed) => {
    const random = seeded(spread(seed))
    const scheduler = new VirtualScheduler()
    const network = memoryNetwork({ scheduler, random, delayMs: { min: 1, max: 1 }, tellsEnds: true })
    const { say, violations } = findings()
    const next = traceChecker()
    const ids = ['n1', 'n2', 'n3', 'n4', 'n5'].slice(0, seed % 2 === 0 ? 3 : 5)
    const leading = new Set<Raft<string>>()
    let why: string | null = null
    const servers = ids.map((id) => {
      const options = { id, network: network.join(id), storage: memoryStorage(ids), codec: utf8, scheduler, random }
      const server = createRaft<string>({ ...options, forwardProposals: true })
      server.role$.subscribe((role) => void (role === 'Leader' ? leading.add(server) : leading.delete(server)))
      server.inspect$.subscribe((step) => {
        why ??= next(lineOf(step))
        if (why !== null) say('trace of ends', why)
      })
      server.start()
      return server
    })
    const run = (ms: number): void => scheduler.runUntil(scheduler.now() + ms)
    run(electedMs)
    const [leader] = leading
    if (leader === undefined) return violations()
    const others = servers.filter((server) => server !== leader)
    const one = others[Math.floor(random() * others.length)]!

    for (const { id } of others) network.reset(leader.id, id)
    run(200)
    if (!leading.has(leader)) say('deposed while well', 'its connections were reset')
    one.propose('forwarded').subscribe(({ _tag }) => {
      if (_tag === 'Indeterminate') say('lost for nothing', `${one.id} gives up a command, and its leader serves`)
    })
    run(2) // The command has arrived, and its answer has not.
    network.reject(leader.id, one.id)
    run(3)
    network.heal()
    run(2_000)
    if (!leading.has(leader)) say('deposed while well', `${one.id} alone was refused`)

    // Two followers with equal logs notice it at the same moment. They need no second attempt.
    const isTogether = seed % 4 === 0
    if (!isTogether) {
      // This follower lacks an entry and learns last that the leader is gone: the others ask too early, and must ask
      // again.
      network.cutOneWay(leader.id, one.id)
      leader.propose('last').subscribe()
      run(5)
      network.mend(leader.id, one.id)
      network.slow(leader.id, one.id, { min: 4, max: 4 })
    }
    leader.kill()
    leading.delete(leader)
    const withinMs = isTogether ? atOnceMs : replacedMs
    run(withinMs)
    if (leading.size === 0) say('replaced late', `no leader ${withinMs} ms after the last one was killed`)
    run(electedMs)
    const [removed] = leading
    if (removed !== undefined && ids.length === 5) {
      removed.changeMembership({ remove: [removed.id] })
      run(replacedMs)
      if (leading.size === 0) say('replaced late', `no leader ${replacedMs} ms after the last one removed itself`)
    }
    for (const server of others) server.kill()
    return violations()
  },
}
