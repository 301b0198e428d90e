import { type Key, key } from '../../service/key.js'
import type { Permission } from './commands.js'

/** The users and roles of a store, as a value. */
export interface Auth {
  /** True if each request needs a user. */
  readonly isEnabled: boolean
  /** Rises with each change of users and roles. */
  readonly revision: number
  /** The secret that signs the tokens. It is another one each time that users are enabled. */
  readonly tokenKey: Uint8Array
  /** In the order of their names. */
  readonly users: ReadonlyMap<Key, AuthUser>
  /** In the order of their names. Each has its permissions in the order of their ranges. */
  readonly roles: ReadonlyMap<Key, ReadonlyArray<Permission>>
}

/** A user in the store. */
export interface AuthUser {
  /** A salted hash. Null: no password fits. */
  readonly password: Uint8Array | null
  /** The revision of `Auth` that brought the password. Older tokens of this name are not valid. */
  readonly since: number
  /** In order. */
  readonly roles: ReadonlyArray<Key>
}

/** The users and roles of a new store: none. */
export const noAuth: Auth = { isEnabled: false, revision: 1, tokenKey: new Uint8Array(0), users: new Map(), roles: new Map() }

/** Rises with every change, also with the one that enables users: `revision` alone stays the same there. */
export const editionOf = ({ revision, isEnabled }: Auth): number => 2 * revision + Number(isEnabled)

/** True if something was ever changed. */
export const isUsed = ({ revision }: Auth): boolean => revision > noAuth.revision

/** The name of the user, and of the role, that may do everything. */
export const root = key('root')

/** The most names and permissions together. */
export const maxAuthEntries = 10_000

/** All that `maxAuthEntries` bounds. */
export const entriesOf = ({ users, roles }: Auth): number => {
  let entries = 0
  for (const user of users.values()) entries += 1 + user.roles.length
  for (const permissions of roles.values()) entries += 1 + permissions.length
  return entries
}
