import { either } from 'fp-ts'
import type { CompactionPolicy } from '../../streams/products/kv/server/housekeeping.js'
import type { KvServerOptions } from '../../streams/products/kv/server/kvServer.js'
import type { Tuning } from '../../streams/server/options/options.js'
import type { ShardedServerOptions } from '../../streams/products/kv/shards/options.js'
import type { Settings } from '../config/settings.js'
import type { CliOutcome } from '../outcome.js'
import { compactionOf } from './compaction.js'

/** The options of a server that can be set. */
export type ServerTuning = Partial<Tuning> &
  Pick<KvServerOptions, 'snapshots' | 'quotaBytes' | 'otherBytes' | 'hashCheckMs' | 'compaction' | 'firstLimits' | 'lost' | 'state'> &
  Pick<ShardedServerOptions, 'lostAfterMs'>

/** The options of a server from the settings, and the interval at which its view is updated. */
export const tuningOf = (settings: Settings): either.Either<CliOutcome, ServerTuning> =>
  either.map((compaction: CompactionPolicy | null): ServerTuning => ({ ...resolved(settings), compaction }))(compactionOf(settings))

const resolved = ({
  heartbeatMs,
  electionTimeoutMs,
  electionPriority,
  snapshotEntries,
  snapshotBytes,
  quotaBytes,
  hashCheckMs,
  lostAfterMs,
}: Settings): ServerTuning => ({
  metricsMs: 500,
  ...(heartbeatMs !== undefined && { heartbeatMs }),
  ...(electionTimeoutMs !== undefined && { electionTimeoutMs }),
  ...(electionPriority !== undefined && { electionPriority }),
  ...(quotaBytes !== undefined && { quotaBytes }),
  ...(hashCheckMs !== undefined && { hashCheckMs: hashCheckMs === 0 ? null : hashCheckMs }),
  ...(lostAfterMs !== undefined && { lostAfterMs: lostAfterMs === 0 ? null : lostAfterMs }),
  snapshots: {
    ...(snapshotEntries !== undefined && { everyEntries: snapshotEntries }),
    ...(snapshotBytes !== undefined && { everyBytes: snapshotBytes }),
  },
})
