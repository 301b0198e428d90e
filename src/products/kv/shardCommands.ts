import type { Auth } from './auth/state.js'
import type { Key } from '../service/key.js'

/* The commands of a sharded store. Leaders give them, and no client. */

/**
 * Gives the keys with a prefix to another group, for ever. The store must have none of them. Refused: `PartInUse`,
 * `WrongShard`.
 */
export interface GiveUp {
  readonly _tag: 'GiveUp'
  readonly prefix: Key
  readonly group: number
}

/**
 * Gives a shard the users and roles of group 0, which alone can change them. Older ones than the store has change
 * nothing. Only the leader of the shard gives this command.
 */
export interface TakeUsers {
  readonly _tag: 'TakeUsers'
  readonly auth: Auth
}
