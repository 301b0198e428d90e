import { type checkedStep } from '../../../../src/raft/invariants.js'
import { step } from '../../../../src/raft/step.js'
import { ClusterByHand } from '../../../../streams/testing/cluster.js'
import { seeded } from '../../../../streams/testing/random.js'
import { comeToRest, settle } from '../../../../streams/testing/settle.js'
import { traceChecker } from '../../../../streams/testing/trace/figure2/accepts.js'
import { lineOf } from '../../../../streams/testing/trace/lineOf.js'
import { findings, type Scenario, spread } from './scenario.js'

/**
 * A server was away and gets a snapshot (§7). After some chunks its leader is silent. It stands for election, and so
 * does another server, which wins in the same term and sends its own snapshot of the same index. The trace must be one
 * that Figure 2 and Figure 13 allow: the chunks of two leaders are never put together.
 */
export const halfSnapshot: Scenario = {
  name: 'half a snapshot',
  checks: ['trace of chunks'],
  run: (seed) => {
    const random = seeded(spread(seed))
    const { say, violations } = findings()
    const next = traceChecker()
    let traced = true
    let chunksLeft = Number.POSITIVE_INFINITY
    const watched: typeof checkedStep = (before, event, at) => {
      if (event._tag === 'Received' && event.message._tag === 'InstallSnapshot' && --chunksLeft < 0) return { server: before, effects: [] }
      const { server, effects } = step(before, event, at)
      const why = traced ? next(lineOf({ at, event, before, after: server, effects })) : null
      if (why !== null) say('trace of chunks', why)
      traced &&= why === null
      return { server, effects }
    }
    const cluster = new ClusterByHand({ size: 3, settings: { leaderNoop: true, maxSnapshotChunkBytes: 1 }, step: watched })
    const leader = settle(cluster)
    const [away, other] = cluster.ids.filter((id) => id !== leader).sort(() => random() - 0.5) as [typeof leader, typeof leader]
    const beat = (): void => {
      cluster.happens(leader, { _tag: 'HeartbeatDue', generation: cluster.at(leader).heartbeatTimer })
      comeToRest(cluster)
    }
    cluster.crash(away)
    for (let n = 2 + Math.floor(random() * 4); n > 0; n--) {
      cluster.happens(leader, { _tag: 'Proposed', request: cluster.nextRequest(), commands: [Uint8Array.of(n, n)] })
      comeToRest(cluster)
    }
    beat()
    for (const id of [leader, other]) cluster.takeSnapshot(id, cluster.server(id).lastApplied)
    comeToRest(cluster)
    cluster.restart(away)
    chunksLeft = 1 + Math.floor(random() * 3)
    beat()
    for (const id of [away, other]) cluster.happens(id, { _tag: 'ElectionTimedOut', generation: cluster.at(id).electionTimer })
    chunksLeft = Number.POSITIVE_INFINITY
    settle(cluster)
    return violations()
  },
}
