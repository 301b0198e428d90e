import type { Observable } from 'rxjs'
import { type Condition, reasonAmong } from '../../src/raft/conditions.js'
import type { NodeId } from '../../src/raft/ids.js'
import { members, voterSets } from '../../src/raft/state/configuration.js'
import type { Role } from '../../src/raft/state/role.js'
import { leaderOf } from '../../src/raft/state/server.js'
import { present } from '../base/rx/present.js'
import type { Autopilot } from './autopilot/autopilot.js'
import type { Raft } from '../server/contract/raftServer.js'

/** The health of a replica, for probes and people. */
export interface ReplicaHealth {
  /** False once it has stopped. A replica without a leader is live: a restart would not help it. */
  readonly isLive: boolean
  /**
   * True while the replica serves linearizable reads promptly, and is not waiting to become a voter. It tries a read
   * twice a second. It becomes unready when a read has waited for two seconds, and ready when one takes at most a
   * second. In a busy application both times are longer. While a majority serves, a member that is down never makes a
   * voter unready, but it can delay the readiness of a learner by up to 30 seconds.
   */
  readonly isReady: boolean
  /** Why it is not ready; null if it is. */
  readonly reason: string | null
  /**
   * The present troubles of this replica or its cluster, each with its cause and remedy
   * (docs/troubleshooting.md#conditions). A replica with a condition may still be ready. Later releases may add tags.
   */
  readonly conditions: ReadonlyArray<{ readonly _tag: string; readonly message: string }>
  /** Its role in Raft, such as `Leader` or `Follower`. Null once it has stopped. */
  readonly role: Role['_tag'] | null
  /** The leader that this replica knows, or null if it knows none. */
  readonly leader: NodeId | null
  /** The members that vote, according to this replica's log. */
  readonly voters: ReadonlyArray<NodeId>
  /** The members that receive the log and do not vote. */
  readonly learners: ReadonlyArray<NodeId>
  /**
   * The number of voters that may still fail. At a follower it is up to two seconds old. A new fault can take 30
   * seconds to show, and a full or stalled disk shows only once a write has met it.
   */
  readonly failureTolerance: number
}

/** `ended$` emits when all of the replica has stopped. The last upload to an archive may outlast its Raft server. */
export const healthOf = (
  autopilot: Autopilot,
  raft: Pick<Raft, 'id' | 'state$' | 'stopped$'>,
  ended$: Observable<unknown> = raft.stopped$,
): ReplicaHealth => {
  const stopped = present(raft.stopped$)
  const server = present(raft.state$)
  const conditions = autopilot.conditions().map(({ _tag, message }): Condition => ({ _tag, message }))
  if (stopped !== null || server === null) {
    const closing = present(ended$) === null ? conditions.filter(({ _tag }) => _tag === 'Closing') : []
    const reason = reasonAmong(closing) ?? (stopped !== null && 'message' in stopped ? stopped.message : `${raft.id} has stopped.`)
    return {
      isLive: false,
      isReady: false,
      reason,
      conditions: closing,
      role: null,
      leader: null,
      voters: [],
      learners: [],
      failureTolerance: 0,
    }
  }
  const reason = reasonAmong(conditions)
  const all = members(server.log.configuration)
  const voters = all.filter((id) => voterSets(server.log.configuration).flat().includes(id))
  const learners = all.filter((id) => !voters.includes(id))
  const failureTolerance = autopilot.failureTolerance()
  return {
    isLive: true,
    isReady: reason === null,
    reason,
    conditions,
    role: server.role._tag,
    leader: leaderOf(server),
    voters,
    learners,
    failureTolerance,
  }
}
