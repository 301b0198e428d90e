import type { BehaviorSubject, SchedulerLike } from 'rxjs'
import type { ByteBudget } from './byteBudget.js'

/** The limits that all HTTP APIs share, for connections, bodies and answers. docs/kv/http.md explains each. */
export interface ListenerLimitsOptions {
  readonly scheduler: SchedulerLike
  readonly maxRequests: number
  readonly maxBodyBytes: number
  readonly maxBatchBytes: number
  readonly answerStallMs: number
  readonly maxConnections: number
  readonly maxConnectionsPerAddress: number
  readonly maxPipelined: number
  readonly lingerMs: number
}

/** Counted since the server began to listen. `connections` is the number that is open. */
export interface ListenerCounts {
  /** By the first digit of the status. */
  readonly answers: Record<string, number>
  answersCut: number
  connections: number
  /** By the option that sets the bound. */
  readonly connectionsRefused: { maxConnections: number; maxConnectionsPerAddress: number; openFiles: number; maxPipelined: number }
}

/** An HTTP listener: the limits and counters that all its routes share. */
export interface Listener {
  readonly options: ListenerLimitsOptions
  readonly counted: ListenerCounts
  /** The bytes that answers keep in memory until they are sent. */
  readonly answerBudget: ByteBudget
  /** Becomes true once. Then no more requests are accepted, connections end after their answer, and watches end. */
  readonly closing$: BehaviorSubject<boolean>
}
