import { headerResponse } from '../../../streams/products/kv/etcd/messages/kv.js'
import * as kv from '../../../streams/products/kv/etcd/messages/kv.js'
import * as lease from '../../../streams/products/kv/etcd/messages/lease.js'
import { txnRequest, txnResponse } from '../../../streams/products/kv/etcd/messages/txn.js'
import type { WatchRequest } from '../../../streams/products/kv/etcd/messages/watch.js'
import type { Message, MessageOf } from '../../../streams/products/kv/etcd/protobuf.js'

const method = <Request, Response>(service: string, request: Message<Request>, response: Message<Response>) => ({
  service,
  request,
  response,
})

/** The methods that are compared, beside `Watch`. */
export const methods = {
  Range: method('KV', kv.rangeRequest, kv.rangeResponse),
  Put: method('KV', kv.putRequest, kv.putResponse),
  DeleteRange: method('KV', kv.deleteRangeRequest, kv.deleteRangeResponse),
  Txn: method('KV', txnRequest, txnResponse),
  Compact: method('KV', kv.compactionRequest, headerResponse),
  LeaseGrant: method('Lease', lease.leaseGrantRequest, lease.leaseGrantResponse),
  LeaseRevoke: method('Lease', lease.leaseRequest, headerResponse),
  LeaseKeepAlive: method('Lease', lease.leaseRequest, lease.leaseKeepAliveResponse),
  LeaseTimeToLive: method('Lease', lease.leaseTimeToLiveRequest, lease.leaseTimeToLiveResponse),
  LeaseLeases: method('Lease', lease.leaseLeasesRequest, lease.leaseLeasesResponse),
}
type Methods = typeof methods

export type Operation =
  | { readonly _tag: 'Call'; readonly method: keyof Methods; readonly request: unknown }
  /** To the call of `Watch` that is open. `isAhead`: it waits for a revision that is still to come. */
  | { readonly _tag: 'Watch'; readonly request: WatchRequest; readonly isAhead: boolean }
  /** Waits until all watches have sent everything up to now. */
  | { readonly _tag: 'CatchUp' }
  /** The same, and then ends the call of `Watch`. */
  | { readonly _tag: 'EndWatches' }

export const call = <Name extends keyof Methods>(name: Name, request: MessageOf<Methods[Name]['request']>): Operation => ({
  _tag: 'Call',
  method: name,
  request,
})
