import { bytes, choice, field, flag, int64, message, type MessageOf, optional, repeated, uint64, whole } from '../protobuf.js'

/*
 * The messages of etcd's service KV. Their names are etcd's own, in the spelling of this code. docs/kv/etcd.md says
 * what each field does here.
 */

export const header = message({
  clusterId: field(1, uint64),
  memberId: field(2, uint64),
  revision: field(3, whole),
  raftTerm: field(4, whole),
})
export type Header = MessageOf<typeof header>

export const keyValue = message({
  key: field(1, bytes),
  createRevision: field(2, whole),
  modRevision: field(3, whole),
  version: field(4, whole),
  value: field(5, bytes),
  lease: field(6, int64),
})

/** `type`: 0 is a put, 1 a delete. */
export const event = message({ type: field(1, choice('PUT', 'DELETE')), kv: optional(2, keyValue), prevKv: optional(3, keyValue) })

export const rangeRequest = message({
  key: field(1, bytes),
  rangeEnd: field(2, bytes),
  limit: field(3, whole),
  revision: field(4, whole),
  sortOrder: field(5, choice('NONE', 'ASCEND', 'DESCEND')),
  sortTarget: field(6, choice('KEY', 'VERSION', 'CREATE', 'MOD', 'VALUE')),
  serializable: field(7, flag),
  keysOnly: field(8, flag),
  countOnly: field(9, flag),
  minModRevision: field(10, whole),
  maxModRevision: field(11, whole),
  minCreateRevision: field(12, whole),
  maxCreateRevision: field(13, whole),
})
export type RangeRequest = MessageOf<typeof rangeRequest>

export const rangeResponse = message({
  header: optional(1, header),
  kvs: repeated(2, keyValue),
  more: field(3, flag),
  count: field(4, whole),
})
export type RangeResponse = MessageOf<typeof rangeResponse>
export const rangeStreamResponse = message({ rangeResponse: optional(1, rangeResponse) })

export const putRequest = message({
  key: field(1, bytes),
  value: field(2, bytes),
  lease: field(3, int64),
  prevKv: field(4, flag),
  ignoreValue: field(5, flag),
  ignoreLease: field(6, flag),
})
export type PutRequest = MessageOf<typeof putRequest>

export const putResponse = message({ header: optional(1, header), prevKv: optional(2, keyValue) })

export const deleteRangeRequest = message({ key: field(1, bytes), rangeEnd: field(2, bytes), prevKv: field(3, flag) })
export type DeleteRangeRequest = MessageOf<typeof deleteRangeRequest>

export const deleteRangeResponse = message({ header: optional(1, header), deleted: field(2, whole), prevKvs: repeated(3, keyValue) })

export const compactionRequest = message({ revision: field(1, whole), physical: field(2, flag) })

/** The response of every call that answers with a header alone. */
export const headerResponse = message({ header: optional(1, header) })
