import type { KvCommand, KvRequest } from '../../../../src/products/kv/command.js'
import { everything } from '../../../../src/products/service/key.js'
import type { ReadOptions } from '../../../sinks/reads.js'

/** A request that needs a leader. */
export interface GatewayRequest {
  /** The caller and the command. The session, the revision of a read and the condition of a write are part of them. */
  readonly request: KvRequest
  /** How current a read is. Default: linearizable. A stale read needs no leader. */
  readonly consistency?: Required<ReadOptions>['consistency']
  /** The time limit for the whole request. */
  readonly timeoutMs: number
}

/** A linearizable read that returns nothing. A server that answers it hears a leader, and has applied the log. */
export const readOfNothing: KvCommand = { _tag: 'Range', range: everything, revision: null, limit: 0, keysOnly: true, count: false }
