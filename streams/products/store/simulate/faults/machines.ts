import { clockFaults } from '../../../../testing/simulate/faults/clocks.js'
import { diskFaults } from '../../../../testing/simulate/faults/disks.js'
import type { Fault, Target } from '../../../../testing/simulate/faults/fault.js'
import { networkFaults } from '../../../../testing/simulate/faults/network.js'
import { oneRunning, processFaults } from '../../../../testing/simulate/faults/processes.js'
import { oneOf, some, whole } from '../../../../testing/simulate/random.js'
import { pagesCatchUp } from '../users/browser.js'
import { lasting, type Scene, type StoreFault } from './fault.js'

const ofSimulate = <Name extends string>(faults: Readonly<Record<Name, Fault<Target>>>): Record<Name, StoreFault> => {
  const adapted = (fault: Fault<Target>): StoreFault => lasting({ ...fault, begin: ({ cluster }, random) => fault.begin(cluster, random) })
  return Object.fromEntries(Object.entries<Fault<Target>>(faults).map(([name, fault]) => [name, adapted(fault)])) as Record<
    Name,
    StoreFault
  >
}

/** The wall clock of a machine jumps, and later jumps back. */
const wrongClock: Fault<Scene>['begin'] = ({ cluster, options }, random) => {
  const machine = oneRunning(cluster, random)
  if (machine?.clockErrorMs !== 0) return null
  const ms = whole(random, { min: 1, max: options.maxClockErrorMs })
  const isAhead = random() < 0.5
  machine.clockErrorMs = isAhead ? ms : -ms
  return {
    what: `the clock of ${machine.id} is ${ms} ms ${isAhead ? 'ahead' : 'behind'}`,
    hadEffect: () => true,
    end: () => (machine.clockErrorMs = 0),
  }
}

/** The application blocks the event loops of one, two or all replicas in each turn. */
const longTurns: Fault<Scene>['begin'] = ({ cluster }, random) => {
  const machines = some(random, cluster.servers, whole(random, { min: 1, max: cluster.servers.length }))
  const turnMs = oneOf(random, [150, 300, 600, 1_000])
  for (const { loop } of machines) loop.setTurnMs(turnMs)
  return {
    what: `each turn of the event loop takes about ${turnMs} ms at ${machines.map(({ id }) => id).join(' ')}`,
    hadEffect: () => machines.some(({ isUp }) => isUp),
    end: () => machines.forEach(({ loop }) => loop.setTurnMs(null)),
  }
}

const reconnectMs = 2_000

/** A replica is cut off from the others, but not from pages, until all is well without it. Then pages come again. */
const longIsolation: StoreFault['act'] = async ({ cluster, browsers }, random, forMs) => {
  const { network, operator, run } = cluster
  await cluster.allReady()
  const machine = oneOf(random, cluster.servers)
  const sendPagesThere = (): Promise<void> => {
    for (const { name, link } of browsers.filter(() => random() < 0.7)) {
      run.story.tell('fault', `a load balancer sends the page of ${name} to ${machine.id}`)
      link.moveTo(machine.id)
    }
    return operator.sleep(reconnectMs)
  }
  await sendPagesThere()
  run.story.tell('fault', `${machine.id} reaches no other replica`)
  network.isolate(machine.id)
  await operator.sleep(forMs)
  await cluster.waitFor(() => cluster.servers.flatMap((other) => (other === machine ? [] : (other.whyNotReady() ?? []))))
  if (machine.whyNotReady() === null) run.story.fail('members', `${machine.id} is cut off, and says that it is ready.`)
  await pagesCatchUp(cluster, browsers)
  if (random() < 0.5) {
    run.story.tell('fault', `${machine.id} loses its volume`)
    machine.wipe()
  }
  await operator.sleep(reconnectMs)
  await sendPagesThere()
  await pagesCatchUp(cluster, browsers)
  network.rejoin(machine.id)
  run.story.tell('fault', `is over: ${machine.id} reaches no other replica`)
  await cluster.allReady()
  return true
}

const { crash, crashInStep, crashMajority, blackout, restart, pause, suspend, stall } = processFaults
const { powerLoss, tornWrite, slowDisk, hungDisk, failingDisk, fullDisk } = diskFaults

export const machineFaults = {
  ...ofSimulate({ ...networkFaults, ...clockFaults }),
  ...ofSimulate({ crash, crashInStep, crashMajority, blackout, restart, pause, suspend, stall }),
  longTurns: lasting({ weight: 2, forMs: { min: 4_000, max: 12_000 }, begin: longTurns }),
  ...ofSimulate({ powerLoss, tornWrite, slowDisk, hungDisk, failingDisk, fullDisk }),
  wrongClock: lasting({ weight: 4, forMs: { min: 1_000, max: 10_000 }, begin: wrongClock }),
  longIsolation: { weight: 4, forMs: { min: 5_000, max: 10_000 }, turn: 'alone', act: longIsolation },
} satisfies Readonly<Record<string, StoreFault>>
