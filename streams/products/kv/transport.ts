import type { ObservableInput } from 'rxjs'
import type { HistoryId, Revision } from '../../../src/products/kv/ids.js'
import type { Key } from '../../../src/products/service/key.js'
import type { KeyValue } from '../../../src/products/kv/keyValue.js'
import type { Part } from '../../../src/products/kv/part.js'
import type { ReadOptions } from '../../sinks/reads.js'
import type { KvReply } from './reply.js'

/** The fate of a batch of requests that was given to a transport. */
export type Delivery =
  /** A reply for each request, in their order. */
  | { readonly _tag: 'Answered'; readonly replies: ReadonlyArray<KvReply> }
  /** That server does not lead: nothing was done. `leader` is the endpoint of the leader, if that server knows it. */
  | { readonly _tag: 'Misdirected'; readonly leader: string | null }
  /** That server is too busy: nothing was done. */
  | { readonly _tag: 'Busy'; readonly message: string }
  /** That server refuses a batch of this size: nothing was done. */
  | { readonly _tag: 'TooLarge'; readonly message: string }
  /** This client may not do it: nothing was done. No other server would do it either. */
  | { readonly _tag: 'Denied'; readonly message: string }
  /** It was never sent: nothing was done. */
  | { readonly _tag: 'NeverSent'; readonly message: string }
  /** It may have arrived, but there was no answer. */
  | { readonly _tag: 'Lost'; readonly message: string }

/** A change of one key, as a client sees it. */
export type WatchEvent =
  /** The key was created or written. `kv` has its new value. */
  | { readonly _tag: 'Put'; readonly kv: KeyValue }
  /** A command has deleted the key, or its lease has ended. */
  | { readonly _tag: 'Delete'; readonly key: Key }

/** A part that another group holds. That group's revisions go on after `switchedAt`; left out: they begin anew. */
export interface WatchedPart extends Part {
  readonly switchedAt?: Revision
}

/**
 * A message to the client of a watch: all events of one revision, in order of revision. Without events it is a
 * keep-alive.
 */
export interface WatchMessage {
  /** All changes up to and including this revision have been sent. */
  readonly revision: Revision
  readonly events: ReadonlyArray<WatchEvent>
  /** In a keep-alive: the parts of the range that other groups hold. They have to be watched there. */
  readonly parts?: ReadonlyArray<WatchedPart>
  /** With `parts`: true if this group may have later changes of them. Another keep-alive follows those. */
  readonly isBehind?: true
  /** The history that `revision` belongs to, where the transport reports it. A watch does not resume in another one. */
  readonly history?: HistoryId
}

/**
 * How a client reaches servers. Each kind of transport has its own form of endpoints. Contract:
 *
 *  - nothing is delivered within the call that caused it;
 *  - `send` emits one delivery and never fails; unsubscribing ends the wait and undoes nothing;
 *  - an endpoint followed by `/groups/7` means the server of group 7 there, where the store is sharded;
 *  - `watch` emits messages until it fails with a `WatchError`, which is `Compacted`, `Denied` or `Disconnected`. It
 *    never completes.
 *
 * @example
 * import { from, delay } from 'rxjs'
 *
 * const fast = memoryTransport([kvServer])
 * const slow: Transport = { ...fast, send: (endpoint, requests) => from(fast.send(endpoint, requests)).pipe(delay(50)) }
 * createClient({ transport: slow, endpoints: ['n1'] })
 */
export interface Transport {
  /**
   * Each request is encoded by `encodeRequest`. A client that only wants to know the leader sends none. With the
   * consistency `stale`, a server also answers reads if it does not lead. A transport may ignore that: the client then
   * asks one server after another until it finds the leader.
   */
  send(endpoint: string, requests: ReadonlyArray<Uint8Array>, how?: ReadOptions): ObservableInput<Delivery>
  /**
   * Changes of the keys with `prefix` from revision `from` on. Null: from now on; a first message without events
   * reports the position.
   */
  watch(endpoint: string, prefix: Key, from: Revision | null): ObservableInput<WatchMessage>
  /**
   * The parts that have a group of their own, as the machine at an endpoint knows them. It may fail, or emit nothing.
   * Left out: a new client finds no shard while group 0 has no majority.
   */
  parts?(endpoint: string): ObservableInput<ReadonlyArray<Part>>
}

/** The same servers, as those of one group of a sharded store. It may send a client on to the groups of its parts. */
export const transportTo = (group: number, transport: Transport): Transport => {
  const at = (endpoint: string): string => (/\/groups\/\d+$/.test(endpoint) ? endpoint : groupEndpoint(endpoint, group))
  return {
    send: (endpoint, ...rest) => transport.send(at(endpoint), ...rest),
    watch: (endpoint, ...rest) => transport.watch(at(endpoint), ...rest),
  }
}

/** Where a group of a sharded store is served. */
export const groupEndpoint = (endpoint: string, group: number): string => `${endpoint}/groups/${group}`
