import { memoryNetwork } from '../../../../streams/network/memory/memoryNetwork.js'
import { createRaft, type Raft } from '../../../../streams/server/createRaft.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import { seeded } from '../../../../streams/testing/random.js'
import { Gate } from '../../../../streams/testing/simulate/gate.js'
import { MonotonicClock } from '../../../../streams/testing/simulate/monotonicClock.js'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import { utf8 } from '../../../../streams/wire/codec.js'
import { findings, type Scenario, spread } from './scenario.js'
import { commandsOf } from '../../../given.js'

const ids = ['n1', 'n2', 'n3']
const readEveryMs = 3
const electedMs = 2_000
const replacedMs = 1_200

/**
 * A leader with a lease loses the others. Either its messages are lost while their slow answers still arrive, or its
 * connections are refused, or it is suspended and its clock stops. Its clock is slow and theirs are fast, by as much as
 * leases allow. The others elect a new leader as soon as they can, and that acknowledges a write. From then on, the old
 * leader must not answer any reader without that write.
 */
export const leases: Scenario = {
  name: 'leases',
  checks: ['lease'],
  run: (seed) => {
    const random = seeded(spread(seed))
    const below = (n: number): number => Math.floor(random() * n)
    const scheduler = new VirtualScheduler()
    const network = memoryNetwork({ scheduler, random, tellsEnds: true })
    const { say, violations } = findings()
    const machines = ids.map((id) => {
      const gate = new Gate(scheduler)
      const clock = new MonotonicClock(gate)
      const seen: string[] = []
      const server: Raft<string, undefined> = createRaft({
        id,
        network: network.join(id),
        storage: memoryStorage(ids),
        codec: utf8,
        scheduler: clock,
        random,
        heartbeatMs: 60,
        electionTimeoutMs: { min: 300, max: 305 },
        leases: { maxClockDrift: 0.2 },
      })
      commandsOf(server).subscribe(({ command }) => seen.push(command))
      server.start()
      return { id, gate, clock, server, seen, leads: false }
    })
    for (const machine of machines) machine.server.role$.subscribe((role) => (machine.leads = role === 'Leader'))
    const run = (ms: number): void => scheduler.runUntil(scheduler.now() + ms)

    run(electedMs)
    const former = machines.find(({ leads }) => leads)
    if (former === undefined) return violations()
    const others = machines.filter((machine) => machine !== former)
    former.clock.setRate(0.9)
    for (const { clock } of others) clock.setRate(1.1)
    former.server.propose('first')
    run(100 + below(80))

    let acknowledged = false
    const read = (): void => {
      const mustSee = acknowledged
      const reader = former.server.read$(() => former.seen.includes('second'), { consistency: 'lease' })
      reader.subscribe((event) => {
        if (event._tag === 'Read' && mustSee && !event.value) say('lease', 'the former leader answers without what was acknowledged')
      })
    }
    const propose = (): void => {
      const next = others.find(({ leads }) => leads)
      next?.server.propose('second').subscribe(({ _tag }) => (acknowledged ||= _tag === 'Applied'))
    }

    if (seed % 2 === 0) {
      for (const { id } of others) network.slow(id, former.id, { min: 120, max: 160 })
      run(500)
      // A firewall that refuses calls makes the others believe that its process has ended.
      for (const { id } of others) {
        if (seed % 4 === 0) network.reject(former.id, id)
        else network.cutOneWay(former.id, id)
      }
      for (let ms = 0; ms < replacedMs; ms += readEveryMs) {
        propose()
        read()
        run(readEveryMs)
      }
    } else {
      const shown = former.clock.now()
      former.gate.stopUntil(scheduler.now() + 2 * replacedMs)
      network.hold(former.id)
      for (let ms = 0; ms < replacedMs; ms += readEveryMs) {
        propose()
        run(readEveryMs)
      }
      former.clock.wasSuspendedAt(shown)
      former.gate.stopUntil(0)
      read()
      run(1)
      network.release(former.id)
      run(1_000)
    }
    for (const { server } of machines) server.kill()
    return violations()
  },
}
