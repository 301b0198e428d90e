/** A client shows who it is with these. */
export const identity = ['token', 'ca', 'cert', 'key'] as const

/** The settings of the commands that ask a cluster. */
export const client = ['endpoints', 'peers', 'portBase', 'timeoutMs', 'user', 'passwordFile', ...identity] as const

/** The settings of the commands that are about a whole store: one for each group, if it has shards. */
export const ofGroup = [...client, 'group'] as const

/** The settings that lead to the replicas of `openStore` or `openRaft`. */
export const ofReplicas = ['replicas', 'data', 'secretFile', 'cluster'] as const

/** The settings of a server that runs. */
export const server = [
  'data',
  'log',
  'hostNames',
  'dashboard',
  'etcdProgressMs',
  'etcdRequestBytes',
  'heartbeatMs',
  'electionTimeoutMs',
  'electionPriority',
  'state',
  'snapshotEntries',
  'snapshotBytes',
  'quotaBytes',
  'recorderBytes',
  'autoCompactionMode',
  'autoCompactionRetention',
  'historyRevisions',
  'historyMs',
  'hashCheckMs',
] as const
