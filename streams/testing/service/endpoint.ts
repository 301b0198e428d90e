import type { SchedulerLike } from 'rxjs'
import type { Gateway } from '../../kv/gateway/gateway.js'
import type { KvServer } from '../../kv/server/kvServer.js'
import type { Gate } from '../simulate/gate.js'

/** A server of the service, as its clients reach it. */
export interface Endpoint {
  readonly server: KvServer
  readonly gateway: Gateway
  readonly gate: Gate
  /** The clock of its machine. */
  readonly clock: SchedulerLike
}
