import { bytes, field, int64, message, type MessageOf, optional, whole } from '../protobuf.js'
import { header, keyValue } from './kv.js'

/* The messages of etcd's services Lock and Election. */

export const lockRequest = message({ name: field(1, bytes), lease: field(2, int64) })
export const lockResponse = message({ header: optional(1, header), key: field(2, bytes) })
export const unlockRequest = message({ key: field(1, bytes) })

/** What the one that was elected shows: `revision` is the one that made its key. */
export const leaderKey = message({ name: field(1, bytes), key: field(2, bytes), revision: field(3, whole, 'rev'), lease: field(4, int64) })
export type LeaderKey = MessageOf<typeof leaderKey>

export const campaignRequest = message({ name: field(1, bytes), lease: field(2, int64), value: field(3, bytes) })
export const campaignResponse = message({ header: optional(1, header), leader: optional(2, leaderKey) })
export const leaderRequest = message({ name: field(1, bytes) })
export const leaderResponse = message({ header: optional(1, header), kv: optional(2, keyValue) })
export const resignRequest = message({ leader: optional(1, leaderKey) })
export const proclaimRequest = message({ leader: optional(1, leaderKey), value: field(2, bytes) })
