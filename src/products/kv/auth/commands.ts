import type { Key, KeyRange } from '../../service/key.js'

/** A role's permission for a range of keys. */
export interface Permission {
  readonly range: KeyRange
  readonly may: 'READ' | 'WRITE' | 'READWRITE'
}

/**
 * A change of the users and roles in the store, as etcd has them. Names are UTF-8, as a binary string.
 *
 * @example
 * const changes: ReadonlyArray<AuthChange> = [
 *   { _tag: 'AddUser', name: key('root'), password: null },
 *   { _tag: 'GrantRole', user: key('root'), role: key('root') },
 *   { _tag: 'AddRole', name: key('reader') },
 *   { _tag: 'GrantPermission', role: key('reader'), permission: { range: everything, may: 'READ' } },
 * ]
 */
export type AuthChange =
  /** From now on each request needs a user. The user `root` must have the role `root`. `tokenKey` signs tokens. */
  | { readonly _tag: 'EnableAuth'; readonly tokenKey: Uint8Array }
  | { readonly _tag: 'DisableAuth' }
  /** `password` is a salted hash, and never the password. Null: no password fits. */
  | { readonly _tag: 'AddUser'; readonly name: Key; readonly password: Uint8Array | null }
  | { readonly _tag: 'DeleteUser'; readonly name: Key }
  /** A user that was added without a password stays so. */
  | { readonly _tag: 'ChangePassword'; readonly name: Key; readonly password: Uint8Array }
  | { readonly _tag: 'GrantRole'; readonly user: Key; readonly role: Key }
  | { readonly _tag: 'RevokeRole'; readonly user: Key; readonly role: Key }
  | { readonly _tag: 'AddRole'; readonly name: Key }
  | { readonly _tag: 'DeleteRole'; readonly name: Key }
  /** A permission for the same range is replaced. */
  | { readonly _tag: 'GrantPermission'; readonly role: Key; readonly permission: Permission }
  | { readonly _tag: 'RevokePermission'; readonly role: Key; readonly range: KeyRange }

/** Changes the users and roles. Refused with `AuthRefused`. If users are enabled, only one with the role `root` may. */
export interface ChangeAuth {
  readonly _tag: 'ChangeAuth'
  readonly change: AuthChange
}

/** The user of a request. Servers take it from a token, and never from the bytes of a client. */
export interface RequestUser {
  readonly name: Key
  /** The revision of the users and roles when the token was checked. The store refuses an older one than its own. */
  readonly authRevision: number
}

/** Why the users and roles forbid a request, in the names that etcd has for it. */
export type AuthRefusal =
  | 'UserEmpty'
  | 'PermissionDenied'
  | 'AuthOldRevision'
  | 'RootUserNotExist'
  | 'RootRoleNotExist'
  | 'UserAlreadyExist'
  | 'UserNotFound'
  | 'RoleEmpty'
  | 'RoleAlreadyExist'
  | 'RoleNotFound'
  | 'RoleNotGranted'
  | 'PermissionNotGranted'
  | 'InvalidAuthMgmt'
  /** There are too many users, roles and permissions, or a name is too long. */
  | 'AuthTooLarge'
