import type { RequestUser } from '../../../src/kv/auth/commands.js'
import type { KvCommand, KvRequest } from '../../../src/kv/command.js'
import { everything } from '../../../src/service/key.js'
import type { ReadOptions } from '../../raft/sinks/reads.js'

/** A request that needs a leader. */
export interface GatewayRequest {
  /** The caller and the command. The session, the revision of a read and the condition of a write are part of them. */
  readonly request: KvRequest
  /** The client's credentials. Only servers of former releases get them: the request has the user. */
  readonly token: string | null
  /** How current a read is. Default: linearizable. A stale read needs no leader. */
  readonly consistency?: Required<ReadOptions>['consistency']
  /** The time limit for the whole request. */
  readonly timeoutMs: number
}

/** The sender of a request that is not a command of the store. The leader checks the rights again. */
export interface Operator {
  /** The user in the store; null while it has none. */
  readonly user: RequestUser | null
  /** The client's credentials. Only servers of former releases get them. */
  readonly token: string | null
}

/** A linearizable read that returns nothing. A server that answers it hears a leader, and has applied the log. */
export const readOfNothing: KvCommand = { _tag: 'Range', range: everything, revision: null, limit: 0, keysOnly: true, count: false }
