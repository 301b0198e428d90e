import { logFrom } from '../state/chunkedLog.js'
import { members, votersOnly } from '../state/configuration.js'
import type { Log } from '../state/log.js'
import type { Recovered } from '../state/server.js'
import { foundingBy, isFounder } from './bootstrap.js'
import type { ClusterRecord } from './clusterRecord.js'
import { slow } from './readiness.js'
import { type AutopilotSettings, type AutopilotState, peerNames, type Sample } from './state.js'
import type { Founding } from './status.js'

/** How a replica starts from its data directory. */
export interface Start extends Pick<AutopilotState, 'settings' | 'record' | 'startedWithMembers'> {
  readonly log: Log
  /** A single founder elects itself without the network. So this founding must be durable before its server starts. */
  readonly alone: Founding | null
}

/** An empty founder gets the founders as its first configuration. It is not stored, so `peers` may still change. */
export const startFrom = (
  settings: AutopilotSettings,
  { log, incarnation }: Pick<Recovered, 'log' | 'incarnation'>,
  record: ClusterRecord,
): Start => {
  const { id, cluster, peers, mayFound } = settings
  const { founding } = record
  const self = { id, incarnation: incarnation! }
  const startedWithMembers = members(log.base.configuration).length > 0
  const isEmpty = !startedWithMembers && log.lastIndex === 0
  const mayBootstrap = peers.has(id) && (founding === null || isFounder(self, founding))
  if (!isEmpty || !mayBootstrap) return { settings, startedWithMembers, log, record, alone: null }

  const configuration = votersOnly([...peers].map(([name, peerAddress]) => ({ id: name, peerAddress })))
  const isSameList = founding?.founders.map((founder) => founder.id).join() === peerNames(settings).join()
  // Otherwise a single founder waits for `rxraft found`.
  const alone = peers.size === 1 && (mayFound || isSameList) ? foundingBy(cluster, [self]) : null
  // A file watcher restarts the program at each write, so a record that has not changed stays identical.
  const isStored = isSameList && (alone === null || alone.clusterId === founding.clusterId)
  return {
    settings,
    startedWithMembers,
    log: logFrom({ ...log.base, configuration }),
    record: isStored ? record : { ...record, founding: alone },
    alone,
  }
}

/** The parts of a start that the autopilot's state keeps. */
export type Kept = Pick<Start, 'settings' | 'record' | 'startedWithMembers'>

/** The state before the first event, which finds out the phase. */
export const initialState = ({ settings, record, startedWithMembers }: Kept, sample: Sample): AutopilotState => ({
  ...sample,
  settings,
  startedAt: sample.now,
  startedWithMembers,
  phase: { _tag: 'Empty' },
  record,
  permitted: null,
  heard: [],
  addresses: {},
  probes: [],
  marks: [],
  joinedAt: sample.now,
  read: { _tag: 'Idle', until: sample.now },
  pace: slow,
  wakeAt: Infinity,
})
