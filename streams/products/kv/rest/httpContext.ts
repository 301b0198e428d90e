import type { Socket } from 'node:net'
import type { IsUnproven } from '../auth/clientPort.js'
import type { Observable } from 'rxjs'
import type { Histogram } from '../../../server/metrics/durations.js'
import type { ShardedServer } from '../shards/shardedServer.js'
import type { KvAccess } from '../auth/access.js'
import type { StoreUsers } from '../auth/storeUsers.js'
import type { Buffered } from '../../../base/http/body.js'
import type { ClientAddresses } from '../../../base/http/clientAddresses.js'
import type { Connector } from '../../../base/http/connector.js'
import type { Gateway } from '../gateway/gateway.js'
import type { GatewayOutcome, NotLeader } from '../gateway/outcome.js'
import type { GatewayRequest } from '../gateway/request.js'
import type { Groups } from '../router/groups.js'
import type { ResolvedHttp } from './options.js'
import type { Listener, ListenerCounts } from '../../../base/http/listenerLimits.js'
import type { EventBudget } from './eventBudget.js'
import type { Write } from '../../../../src/products/kv/keyValue.js'
import type { Once } from '../oncePerTurn.js'

/** Everything that the parts of the HTTP server share. */
export interface HttpContext extends Listener {
  readonly options: ResolvedHttp
  /** The machine of a sharded store, if the requests are about all groups that it has; else null. */
  readonly machine: ShardedServer | null
  /** Where each server answers clients. */
  readonly addresses: ClientAddresses
  /** Sends requests there. */
  readonly connector: Connector
  /** Knows the users, and what each may do. */
  readonly access: KvAccess
  /** The users in the store. While they are enabled, they count instead of those in `access`. */
  readonly users: StoreUsers
  /** True if this client may speak: it has shown a certificate, if it needs one. */
  readonly isCertified: (client: Socket) => boolean
  readonly isUnproven: IsUnproven
  readonly gateway: Gateway
  /** Brings a request to the groups that have its keys. Left out: it is for the server of this context. */
  readonly router?: Router
  readonly buffered: Buffered
  /** The JSON of changes, for all watches. */
  readonly changeTexts: Once<Write, string>
  /** The bytes that long events keep in memory until they are sent. */
  readonly eventBudget: EventBudget
  readonly counted: Counted
}

/** The way to all groups of a sharded store. */
export interface Router {
  /** Emits one outcome, within the time limit of the request. */
  execute(request: RoutedRequest): Observable<Routed>
  /** The groups for a watch. Their reads fail with `Unanswered`. */
  groupsFor(watcher: Watcher): Groups
}

/** `NotLeader`: the leader takes no requests of this machine, so the client has to go there. */
export type Routed = GatewayOutcome | NotLeader

/** A request that a router may pass on to another machine, with the client's token. */
export interface RoutedRequest extends GatewayRequest {
  readonly token: string | null
}

/** The error of a read that no store has answered. */
export class Unanswered extends Error {
  constructor(readonly outcome: Exclude<Routed, { readonly _tag: 'Replied' }>) {
    super(outcome._tag)
  }
}

/** A client that watches. */
export interface Watcher {
  readonly token: string | null
  /** Replays. True while its socket is full. */
  readonly paused$: Observable<boolean>
}

/** What the routes count, in addition to the listener's counts. */
export interface Counted extends ListenerCounts {
  /** By the method of the request. */
  readonly answerTimes: Readonly<Record<TimedMethod, Histogram>>
  watchesCut: number
  /** The number that is being sent. */
  backups: number
}

export type TimedMethod = 'GET' | 'PUT' | 'POST' | 'DELETE'
