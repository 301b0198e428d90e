/** The keys that a permission is for: one key, all that begin with a prefix, or those from `start` to before `end`. */
export type PermittedKeys = { readonly key: string } | { readonly prefix: string } | { readonly start: string; readonly end?: string }

/**
 * A change of the users and roles in a store.
 *
 * @example
 * // Ann may read what begins with config/.
 * const changes: ReadonlyArray<UserChange> = [
 *   { type: 'addRole', name: 'reader' },
 *   { type: 'grantPermission', role: 'reader', may: 'read', prefix: 'config/' },
 *   { type: 'addUser', name: 'ann', password: 'secret' },
 *   { type: 'grantRole', user: 'ann', role: 'reader' },
 * ]
 */
export type UserChange =
  /** From now on every request needs a user. The user `root` must have the role `root`. */
  | { readonly type: 'enable' }
  | { readonly type: 'disable' }
  /** Without `password`, no password fits. */
  | { readonly type: 'addUser'; readonly name: string; readonly password?: string }
  /** The tokens of the old password end. */
  | { readonly type: 'changePassword'; readonly name: string; readonly password: string }
  | { readonly type: 'deleteUser' | 'addRole' | 'deleteRole'; readonly name: string }
  | { readonly type: 'grantRole' | 'revokeRole'; readonly user: string; readonly role: string }
  /** A permission for the same keys is replaced. */
  | ({ readonly type: 'grantPermission'; readonly role: string; readonly may: 'read' | 'write' | 'readwrite' } & PermittedKeys)
  | ({ readonly type: 'revokePermission'; readonly role: string } & PermittedKeys)
