import { bytes, choice, field, flag, message, optional, repeated, text, uint32, uint64, whole } from '../protobuf.js'
import { header } from './kv.js'

const alarm = choice('NONE', 'NOSPACE', 'CORRUPT')

/** `action`: 0 asks, 1 sets, 2 ends an alarm. `alarm`: 1 is NOSPACE, 2 CORRUPT. */
export const alarmRequest = message({
  action: field(1, choice('GET', 'ACTIVATE', 'DEACTIVATE')),
  memberId: field(2, uint64, 'memberID'),
  alarm: field(3, alarm),
})
export const alarmResponse = message({
  header: optional(1, header),
  alarms: repeated(2, message({ memberId: field(1, uint64, 'memberID'), alarm: field(2, alarm) })),
})

export const empty = message({})

export const statusResponse = message({
  header: optional(1, header),
  version: field(2, text),
  dbSize: field(3, whole, 'dbSize'),
  leader: field(4, uint64),
  raftIndex: field(5, whole, 'raftIndex'),
  raftTerm: field(6, whole, 'raftTerm'),
  raftAppliedIndex: field(7, whole, 'raftAppliedIndex'),
  errors: repeated(8, text),
  dbSizeInUse: field(9, whole, 'dbSizeInUse'),
  isLearner: field(10, flag, 'isLearner'),
  storageVersion: field(11, text, 'storageVersion'),
  dbSizeQuota: field(12, whole, 'dbSizeQuota'),
})

export const hashResponse = message({ header: optional(1, header), hash: field(2, uint32) })
export const hashKvRequest = message({ revision: field(1, whole) })
export const hashKvResponse = message({
  header: optional(1, header),
  hash: field(2, uint32),
  compactRevision: field(3, whole),
  hashRevision: field(4, whole),
})

export const snapshotResponse = message({
  header: optional(1, header),
  remainingBytes: field(2, whole),
  blob: field(3, bytes),
  version: field(4, text),
})

export const moveLeaderRequest = message({ targetId: field(1, uint64, 'targetID') })
