import * as fc from 'fast-check'
import { InvariantViolation } from '../../../../src/raft/error.js'
import { type checkedStep, invariants } from '../../../../src/raft/invariants.js'
import { members } from '../../../../src/raft/state/configuration.js'
import type { NodeId } from '../../../../src/raft/ids.js'
import { step } from '../../../../src/raft/step.js'
import { ClusterByHand } from '../../../../streams/testing/cluster.js'
import { settle } from '../../../../streams/testing/settle.js'
import { traceChecker } from '../../../../streams/testing/trace/figure2/accepts.js'
import { lineOf } from '../../../../streams/testing/trace/lineOf.js'
import { membershipSchedule, mend, play, schedule, settings } from '../../../raft/schedule.js'
import { findings, type Scenario, spread } from './scenario.js'

const history = (moves: typeof schedule, given: typeof settings) => fc.tuple(fc.constantFrom(1, 2, 3, 3, 3, 4, 5), given, moves)

/** Time stands still here, so no server may refuse a candidate because it heard a leader (thesis §4.2.3). */
const askingFirst = { preVote: true, electionTimeoutMs: { min: 0, max: 0 } }

/**
 * Runs the random schedules of test/raft/schedule.ts on the bare `step`, with four independent checks: the invariants
 * of one server; Figure 3 over the cluster, and messages sent before the disk; the trace against Figure 2; and the end.
 * There, a cluster without further faults must reach one log and have no transfer in progress. In a third of the
 * histories a follower hangs for good when it is about to lead. In a quarter there is a vote before each election
 * (§9.6). In another quarter followers forward proposals, and in a third quarter the servers have `fastReads`.
 */
const ofSchedule = (name: string, moves: typeof schedule, bounds: typeof settings, hangs: boolean): Scenario => ({
  name,
  checks: ['invariants', 'properties', 'trace', 'liveness'],
  run: async (seed) => {
    const variant = [{}, { forwardProposals: true }, { fastReads: true, tolerateSlowness: true }, askingFirst][seed % 4]
    const [[size, given, played]] = (await fc.sample(history(moves, bounds), { numRuns: 1, seed: spread(seed) })) as [
      [number, object, never[]],
    ]
    const { say, violations } = findings()
    const next = traceChecker()
    let traced = true
    const watched: typeof checkedStep = (before, event, at) => {
      const { server, effects } = step(before, event, at)
      for (const { name, holds } of invariants) if (!holds(before, server)) say('invariants', name)
      const why = traced ? next(lineOf({ at, event, before, after: server, effects })) : null
      if (why !== null) {
        say('trace', why)
        traced = false
      }
      return { server, effects }
    }
    try {
      const cluster = new ClusterByHand({ size, settings: { ...given, ...variant }, step: watched })
      play(cluster, played)
      mend(cluster)
      const hung = hangs && size > 2 && seed % 3 === 0 ? cluster.ids[seed % size]! : null
      if (hung !== null) {
        const others = cluster.ids.filter((id) => id !== hung)
        for (const id of others) cluster.happens(id, { _tag: 'TransferRequested', request: seed, to: hung })
        cluster.cut([hung], others)
      }
      const leader = cluster.server(settle(cluster))
      if (leader.log.configuration._tag === 'Joint') say('liveness', 'the configuration stays joint')
      if (handsOverForEver(cluster, leader.id)) say('liveness', `${leader.id} hands over for ever`)
      if (hung === null) {
        for (const id of members(leader.log.configuration))
          if (cluster.server(id).log.lastIndex !== leader.log.lastIndex) say('liveness', `${id} does not come to the leader’s log`)
      }
    } catch (error) {
      say(error instanceof InvariantViolation ? 'properties' : 'liveness', (error as Error).message)
    }
    return violations()
  },
})

export const byHand = ofSchedule('by hand', schedule, settings, true)
/**
 * The same, while members come and go (§6). There is always a no-op: without it a leader could not shorten the log of a
 * learner, because no election compares a learner's log.
 */
export const membersByHand = ofSchedule(
  'members by hand',
  membershipSchedule,
  settings.map((bounds) => ({ ...bounds, leaderNoop: true })),
  false,
)

/** True if a transfer is still in progress long after its time limit. */
const handsOverForEver = (cluster: ClusterByHand, id: NodeId): boolean => {
  cluster.wait(cluster.server(id).settings.electionTimeoutMs.max)
  cluster.happens(id, { _tag: 'HeartbeatDue', generation: cluster.at(id).heartbeatTimer })
  const { role } = cluster.server(id)
  return role._tag === 'Leader' && role.transfer !== null
}
