import { otherHistoryText } from '../../../../src/raft/autopilot/otherHistories.js'
import { refusedLeader } from '../../../../src/raft/rules/otherHistory.js'
import { isVoter, membersOf, noMembers } from '../../../../src/raft/state/configuration.js'
import { present } from '../../../base/rx/present.js'
import type { Gateway } from '../gateway/gateway.js'
import type { KvServer } from '../server/kvServer.js'
import type { ReplicaHealth } from '../../../replica/health.js'
import type { Raft } from '../../../server/contract/raftServer.js'

/** What a key/value server knows of its health without asking another one. REST and etcd only put it in their words. */
export interface ServerHealth extends Pick<ReplicaHealth, 'isLive' | 'reason'> {
  readonly leader: string | null
  /** True if it gets the log, and does not vote. */
  readonly isLearner: boolean
  readonly isOutvoted: boolean
  /** The servers whose disks are nearly full. */
  readonly alarms: ReadonlyArray<string>
}

interface HealthSources {
  readonly server: KvServer
  /** A machine with shards lives as long as its map. */
  readonly groups?: { readonly raft: Pick<Raft, 'stopped$'> } | null
  /** The `reason` of the replica, if an autopilot runs it. */
  readonly whyNotReady: () => string | null
}

/** What to do about the leader that this server has refused; null if it has refused none. */
export const otherHistoryOf = ({ state$ }: Pick<Raft, 'state$'>): string | null => {
  const state = present(state$)
  const leader = state === null ? null : refusedLeader(state)
  return leader === null ? null : otherHistoryText(state!.id, [leader])
}

export const serverHealth = ({ server, groups, whyNotReady }: HealthSources, gateway: Pick<Gateway, 'leader'>): ServerHealth => {
  const configuration = present(server.raft.configuration$) ?? noMembers
  return {
    isLive: present((groups ?? server).raft.stopped$) === null,
    reason: whyNotReady() ?? otherHistoryOf(server.raft),
    leader: gateway.leader(),
    isLearner: membersOf(configuration).some((member) => member.id === server.id && !isVoter(configuration, member)),
    isOutvoted: server.isOutvoted(),
    alarms: server.store().alarms,
  }
}
