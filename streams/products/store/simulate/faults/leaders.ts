import { type ChangesEntry, decodeEntry } from '../../../../../src/products/store/log/entry.js'
import { oneOf, whole } from '../../../../testing/simulate/random.js'
import type { Cluster } from '../cluster/cluster.js'
import type { AppMachine } from '../cluster/machine.js'
import type { StoreFault } from './fault.js'

/* Faults that wait for the moment in which a leader has reduced a batch, and Raft has not got all of it. */

/** It strikes at once, and gives the words for that. */
type Strike = (leader: AppMachine, cluster: Cluster, ms: number) => string

const kill: Strike = (leader, _, ms) => {
  leader.crash('kept', ms)
  return 'is killed'
}

const isolate: Strike = ({ id }, { network, operator }, ms) => {
  network.isolate(id)
  operator.after(ms, () => network.rejoin(id))
  return `is cut off for ${ms} ms`
}

const pause: Strike = (leader, _, ms) => {
  leader.stop(ms)
  return `stands still for ${ms} ms`
}

/** The proposal then reaches the next leader, which has not made it. */
const handOver: Strike = ({ running }) => {
  running!.store.raft.transferLeadership().receive()
  return 'hands over'
}

const strikeMs = { min: 100, max: 2_000 }

const beforeProposing = (isAim: (entry: ChangesEntry) => boolean, when: string): StoreFault => ({
  weight: 6,
  forMs: { min: 1_000, max: 4_000 },
  act: async ({ cluster }, random, forMs) => {
    const release = cluster.claim('proposals')
    if (release === null) return false
    const strike = oneOf(random, [kill, isolate, pause, handOver, handOver])
    const ms = whole(random, strikeMs)
    let hasStruck = false
    const watching = cluster.proposing$.subscribe(({ machine, command }) => {
      const entry = decodeEntry(command)
      const hasChanges = entry?._tag === 'Changes' || entry?._tag === 'Part'
      const isWell = machine.running !== null && !machine.gate.isStopped
      if (!hasChanges || !isWell || !isAim(entry) || random() < 0.3) return
      watching.unsubscribe()
      hasStruck = true
      cluster.run.story.tell('fault', `${machine.id} ${strike(machine, cluster, ms)}, ${when}`)
    })
    const hadEffect = await cluster.operator.until(() => hasStruck, forMs)
    watching.unsubscribe()
    if (hadEffect) await cluster.operator.sleep(ms)
    release()
    return hadEffect
  },
})

export const leaderFaults = {
  afterReducing: beforeProposing(({ part }) => part === 0, 'between reducing and proposing'),
  betweenParts: beforeProposing(({ part }) => part > 0, 'between the parts of a large change'),
}
