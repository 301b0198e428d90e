import { concat, defer, map, type Observable, of, type SchedulerLike, subscribeOn, throwError } from 'rxjs'
import { switchedAt } from '../../../src/products/kv/division/state.js'
import { type Key, type KeyRange, withPrefix } from '../../../src/products/service/key.js'
import type { Revision } from '../../../src/products/kv/ids.js'
import type { KeyChange } from '../../../src/products/kv/keyValue.js'
import { partsIn } from '../../../src/products/kv/shard.js'
import type { KvStore } from '../../../src/products/kv/store.js'
import { withClock } from '../../base/time/defaultClock.js'
import { scheduler as isScheduler, whole } from '../../../src/options/checks.js'
import { checked } from '../../../src/options/given.js'
import { present } from '../../base/rx/present.js'
import type { ReadOptions } from '../../sinks/reads.js'
import { defaultClock } from '../../server/options/options.js'
import { decodeReplies, encodeReplies } from './batchCodec.js'
import type { KvServer } from './server/kvServer.js'
import type { KvReply } from './reply.js'
import type { Delivery, Transport, WatchEvent, WatchMessage } from './transport.js'
import type { Changes } from './server/watch.js'
import { WatchError } from './watchError.js'

/** The options of `memoryTransport`. */
export interface MemoryTransportOptions {
  /** The clock for its timers. Default: real time, or the virtual time inside `TestScheduler.run`. */
  readonly scheduler?: SchedulerLike
  /** The time between two keep-alives of a watch. Default 10,000. */
  readonly progressMs?: number
}

/**
 * A transport to servers in the same process. Endpoints are their ids. Give a function if servers come and go: it is
 * called each time. Throws `InvalidOption`.
 *
 * @example
 * createClient({ transport: memoryTransport([kvServer]), endpoints: ['n1'] })
 */
export const memoryTransport = (
  servers: ReadonlyArray<KvServer> | ((id: string) => KvServer | undefined),
  options: MemoryTransportOptions = {},
): Transport => {
  const resolved = withClock(
    checked(options, { scheduler: defaultClock, progressMs: 10_000 }, { scheduler: isScheduler, progressMs: whole() }),
  )
  const { scheduler, progressMs } = resolved
  const find = typeof servers === 'function' ? servers : (id: string) => servers.find((server) => server.id === id)
  const absent = (id: string): string => `There is no server ${id} here: name one of those that the transport was given.`

  const send = (id: string, requests: ReadonlyArray<Uint8Array>, how?: ReadOptions): Observable<Delivery> => {
    const server = find(id)
    if (server === undefined) return of({ _tag: 'NeverSent', message: absent(id) })
    // No reply to an empty batch could say who leads.
    const leader = requests.length === 0 ? present(server.raft.leader$) : server.id
    return leader === server.id ? server.submitAll(requests, how).pipe(map(copied), map(deliveryOf)) : of({ _tag: 'Misdirected', leader })
  }

  const watch = (id: string, prefix: Key, fromRevision: Revision | null): Observable<WatchMessage> => {
    const server = find(id)
    if (server === undefined) return disconnected(absent(id))
    const range = withPrefix(prefix)
    const changes$ = server.watch({ range, progressMs, ...(fromRevision !== null && { fromRevision }) })
    return concat(changes$, disconnected(`${id} stopped: resume elsewhere.`)).pipe(map((changes) => messageOf(server, range, changes)))
  }

  return {
    send: (id, requests, how) => defer(() => send(id, requests, how)).pipe(subscribeOn(scheduler)),
    watch: (id, prefix, fromRevision) => defer(() => watch(id, prefix, fromRevision)).pipe(subscribeOn(scheduler)),
  }
}

/** The message that a watching client gets for a server's changes. */
export const messageOf = (server: KvServer, range: KeyRange, { revision, changes }: Changes): WatchMessage => {
  const store = server.store()
  const { historyId } = store
  return {
    revision,
    events: changes.map(eventOf),
    ...(changes.length === 0 && partsAt(store, range, revision)),
    ...(historyId !== null && { history: historyId }),
  }
}

/** What a keep-alive at this position says about other groups. */
export const partsAt = (store: KvStore, range: KeyRange, position: Revision): Pick<WatchMessage, 'parts' | 'isBehind'> => {
  const parts = partsIn(store.shard, range).map((part) => {
    const at = switchedAt(store, part.group)
    return at === 0 ? part : { ...part, switchedAt: at }
  })
  return parts.length === 0 ? {} : { parts, ...(position < store.revision && { isBehind: true }) }
}

/** The values in replies are the store's own. A client that wrote into one would change a replica. */
const copied = (replies: ReadonlyArray<KvReply>): ReadonlyArray<KvReply> => {
  const read = decodeReplies(encodeReplies(replies))
  return read._tag === 'Right' ? read.right : replies.map(() => ({ _tag: 'Indeterminate' }))
}

const disconnected = (message: string): Observable<never> => throwError(() => new WatchError({ _tag: 'Disconnected', message }))

/** A server that stops leading within a batch says so for each of its requests. */
export const deliveryOf = (replies: ReadonlyArray<KvReply>): Delivery => {
  const [first] = replies
  const misdirected = first?._tag === 'NotLeader' && replies.every(({ _tag }) => _tag === 'NotLeader')
  return misdirected ? { _tag: 'Misdirected', leader: first.leader } : { _tag: 'Answered', replies }
}

const eventOf = (change: KeyChange): WatchEvent =>
  change._tag === 'Put'
    ? { _tag: 'Put', kv: { ...change.kv, value: new Uint8Array(change.kv.value) } }
    : { _tag: 'Delete', key: change.key }
