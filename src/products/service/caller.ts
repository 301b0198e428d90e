import type { Serial, SessionId } from './ids.js'
import type { Key } from './key.js'

/**
 * Ends sessions and forgets idempotency keys that were last used before the log index `unusedSince`. It begins with the
 * longest unused, and ends at most `limit` of each, so no command takes long.
 *
 * Expiry must be the same on every server, so it goes through the log. In thesis §6.3 the leader writes its time into
 * each entry. But a wall clock that was once ahead would then expire all sessions. So no time enters the log here. The
 * leader notes on its own monotonic clock when it applied which index, and proposes this command with the index of one
 * time to live ago. A new leader has no notes yet, so a change of leader makes lifetimes longer, never shorter.
 *
 * @example
 * const command: Expire = { _tag: 'Expire', unusedSince: 5_000, limit: 100 } // at most 100 that no entry since 5000 used
 */
export interface Expire {
  readonly _tag: 'Expire'
  readonly unusedSince: number
  readonly limit: number
}

/**
 * The caller. The store recognises a retry by it.
 *
 * @example
 * // Command 4 of session 17, which has the answers to the commands 0, 1 and 2.
 * const caller: Caller = { _tag: 'Session', session: sessionId(17), serial: serial(4), firstUnanswered: serial(3) }
 * const once: Caller = { _tag: 'Once', idempotencyKey: key('order-4711') }
 */
export type Caller =
  /** The store cannot recognise a retry, and applies it again. */
  | { readonly _tag: 'Anonymous' }
  /**
   * §8: "the state machine tracks the latest serial number processed for each client, along with the associated
   * response". Here many serials may be in flight at once and arrive in any order. The client has the answers to all
   * serials below `firstUnanswered`.
   */
  | { readonly _tag: 'Session'; readonly session: SessionId; readonly serial: Serial; readonly firstUnanswered: Serial }
  /**
   * A client without a session, and one of its commands. The name is a binary string like a key, as in HTTP's
   * `idempotency-key`.
   */
  | { readonly _tag: 'Once'; readonly idempotencyKey: Key }
