import { bytes, field, flag, int64, message, type MessageOf, optional, repeated, text, whole } from '../protobuf.js'
import { header } from './kv.js'

/** Times to live are in seconds. */
export const leaseGrantRequest = message({ ttl: field(1, whole, 'TTL'), id: field(2, int64, 'ID') })
export const leaseGrantResponse = message({
  header: optional(1, header),
  id: field(2, int64, 'ID'),
  ttl: field(3, whole, 'TTL'),
  error: field(4, text),
})

export const leaseRequest = message({ id: field(1, int64, 'ID') })
export const leaseKeepAliveResponse = message({ header: optional(1, header), id: field(2, int64, 'ID'), ttl: field(3, whole, 'TTL') })
export type LeaseKeepAliveResponse = MessageOf<typeof leaseKeepAliveResponse>

export const leaseTimeToLiveRequest = message({ id: field(1, int64, 'ID'), keys: field(2, flag) })
export const leaseTimeToLiveResponse = message({
  header: optional(1, header),
  id: field(2, int64, 'ID'),
  ttl: field(3, whole, 'TTL'),
  grantedTtl: field(4, whole, 'grantedTTL'),
  keys: repeated(5, bytes),
})

export const leaseLeasesRequest = message({})
export const leaseLeasesResponse = message({ header: optional(1, header), leases: repeated(2, message({ id: field(1, int64, 'ID') })) })
