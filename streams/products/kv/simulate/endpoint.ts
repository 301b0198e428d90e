import type { SchedulerLike } from 'rxjs'
import type { Gateway } from '../gateway/gateway.js'
import type { KvServer } from '../server/kvServer.js'
import type { Gate } from '../../../testing/simulate/gate.js'

/** A server of the service, as its clients reach it. */
export interface Endpoint {
  readonly server: KvServer
  readonly gateway: Gateway
  readonly gate: Gate
  /** The clock of its machine. */
  readonly clock: SchedulerLike
}
