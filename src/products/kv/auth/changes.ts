import { absurd } from '../../../absurd.js'
import type { Key, KeyRange } from '../../service/key.js'
import { byString } from '../../service/order.js'
import type { AuthChange, AuthRefusal, Permission } from './commands.js'
import { type Auth, type AuthUser, entriesOf, maxAuthEntries, root } from './state.js'

type Changed = Auth | AuthRefusal

/** The users and roles after a change, or why it is refused. The checks and their order are those of etcd. */
export const changed = (auth: Auth, maxNameBytes: number, change: AuthChange): Changed => {
  const next = changedBy(auth, change)
  if (typeof next === 'string' || next === auth) return next
  const isTooLarge = 'name' in change && change.name.length > maxNameBytes
  return isTooLarge || entriesOf(next) > Math.max(maxAuthEntries, entriesOf(auth)) ? 'AuthTooLarge' : next
}

const changedBy = (auth: Auth, change: AuthChange): Changed => {
  switch (change._tag) {
    case 'EnableAuth':
      return enabled(auth, change.tokenKey)
    case 'DisableAuth':
      return auth.isEnabled ? { ...raised(auth), isEnabled: false, tokenKey: new Uint8Array(0) } : auth
    case 'AddUser': {
      const { name, password } = change
      if (name === '') return 'UserEmpty'
      return auth.users.has(name) ? 'UserAlreadyExist' : withUser(auth, name, { password, since: auth.revision + 1, roles: [] })
    }
    case 'DeleteUser': {
      if (auth.isEnabled && change.name === root) return 'InvalidAuthMgmt'
      return auth.users.has(change.name) ? { ...raised(auth), users: without(auth.users, change.name) } : 'UserNotFound'
    }
    case 'ChangePassword': {
      const user = auth.users.get(change.name)
      if (user === undefined) return 'UserNotFound'
      const password = user.password === null ? null : change.password
      return withUser(auth, change.name, { ...user, password, since: auth.revision + 1 })
    }
    case 'GrantRole':
      return roleGranted(auth, change.user, change.role)
    case 'RevokeRole':
      return roleRevoked(auth, change.user, change.role)
    case 'AddRole': {
      if (change.name === '') return 'RoleEmpty'
      return auth.roles.has(change.name) ? 'RoleAlreadyExist' : withRole(auth, change.name, [])
    }
    case 'DeleteRole':
      return roleDeleted(auth, change.name)
    case 'GrantPermission':
      return permissionGranted(auth, change.role, change.permission)
    case 'RevokePermission':
      return permissionRevoked(auth, change.role, change.range)
    default:
      return absurd(change)
  }
}

const enabled = (auth: Auth, tokenKey: Uint8Array): Changed => {
  if (auth.isEnabled) return auth
  const user = auth.users.get(root)
  if (user === undefined) return 'RootUserNotExist'
  return user.roles.includes(root) ? { ...auth, isEnabled: true, tokenKey } : 'RootRoleNotExist'
}

const roleGranted = (auth: Auth, name: Key, role: Key): Changed => {
  const user = auth.users.get(name)
  if (user === undefined) return 'UserNotFound'
  if (role !== root && !auth.roles.has(role)) return 'RoleNotFound'
  return user.roles.includes(role) ? auth : withUser(auth, name, { ...user, roles: [...user.roles, role].sort(byString) })
}

const roleRevoked = (auth: Auth, name: Key, role: Key): Changed => {
  if (auth.isEnabled && name === root && role === root) return 'InvalidAuthMgmt'
  const user = auth.users.get(name)
  if (user === undefined) return 'UserNotFound'
  return user.roles.includes(role) ? withUser(auth, name, withoutRole(user, role)) : 'RoleNotGranted'
}

const roleDeleted = (auth: Auth, name: Key): Changed => {
  if (auth.isEnabled && name === root) return 'InvalidAuthMgmt'
  if (!auth.roles.has(name)) return 'RoleNotFound'
  const users = [...auth.users].map(([of, user]): [Key, AuthUser] => [of, withoutRole(user, name)])
  return { ...raised(auth), users: new Map(users), roles: without(auth.roles, name) }
}

const permissionGranted = (auth: Auth, role: Key, permission: Permission): Changed => {
  const { start, end } = permission.range
  if (start === '' || (end !== null && end <= start)) return 'InvalidAuthMgmt'
  const others = auth.roles.get(role)?.filter(({ range }) => !isSame(range, permission.range))
  return others === undefined ? 'RoleNotFound' : withRole(auth, role, [...others, permission].sort(byRange))
}

const permissionRevoked = (auth: Auth, role: Key, revoked: KeyRange): Changed => {
  const permissions = auth.roles.get(role)
  if (permissions === undefined) return 'RoleNotFound'
  const others = permissions.filter(({ range }) => !isSame(range, revoked))
  return others.length === permissions.length ? 'PermissionNotGranted' : withRole(auth, role, others)
}

const isSame = (a: KeyRange, b: KeyRange): boolean => a.start === b.start && a.end === b.end

/** By their first keys, and then by their ends. The end of the store comes last. */
export const byRange = ({ range: a }: Permission, { range: b }: Permission): number => {
  if (a.start !== b.start) return byString(a.start, b.start)
  if (a.end === null || b.end === null) return Number(a.end === null) - Number(b.end === null)
  return byString(a.end, b.end)
}

const raised = (auth: Auth): Auth => ({ ...auth, revision: auth.revision + 1 })

const withUser = (auth: Auth, name: Key, user: AuthUser): Auth => ({ ...raised(auth), users: withEntry(auth.users, name, user) })

const withRole = (auth: Auth, name: Key, permissions: ReadonlyArray<Permission>): Auth => ({
  ...raised(auth),
  roles: withEntry(auth.roles, name, permissions),
})

const withoutRole = (user: AuthUser, role: Key): AuthUser => ({ ...user, roles: user.roles.filter((other) => other !== role) })

/** In the order of the names. */
const withEntry = <A>(entries: ReadonlyMap<Key, A>, name: Key, entry: A): ReadonlyMap<Key, A> =>
  new Map([...without(entries, name), [name, entry] as const].sort(([a], [b]) => byString(a, b)))

const without = <A>(entries: ReadonlyMap<Key, A>, name: Key): ReadonlyMap<Key, A> =>
  new Map([...entries].filter(([other]) => other !== name))
