import type { KvCommand, TxnOp } from '../command.js'
import type { Compare } from '../compare.js'
import { isOfDivision } from '../division/commands.js'
import type { LeaseId } from '../ids.js'
import { contains, type Key, key, type KeyRange, single } from '../../service/key.js'
import { keysOfLease } from '../leaseTable.js'
import type { KvStore } from '../store.js'
import type { AuthRefusal, Permission, RequestUser } from './commands.js'
import { type Auth, root } from './state.js'

/** The inputs of a permission check. */
export type Guarded = Pick<KvStore, 'auth' | 'leases'>

/** Servers alone give these, and need no user for it. No server takes them from a client. */
const ofServers: ReadonlySet<KvCommand['_tag']> = new Set([
  'Expire',
  'BeginHistory',
  'GiveUp',
  'TakeUsers',
  'SetAlarm',
  'CheckHashes',
  'ReportHash',
  'NoteLeases',
  'BeginLimits',
])

/** Only a user with the role `root` may give these. */
const ofRoot: ReadonlySet<KvCommand['_tag']> = new Set(['ChangeAuth', 'Compact', 'SetLimits'])

/**
 * Why the user of a command may not give it; null if it may. The rules are those of etcd. A transaction needs the
 * rights of all its operations, whether they are done or not.
 */
export const refusalFor = (store: Guarded, user: RequestUser | undefined, command: KvCommand): AuthRefusal | null => {
  if (!store.auth.isEnabled || ofServers.has(command._tag) || isOfDivision(command)) return null
  if (ofRoot.has(command._tag)) return refusalForRoot(store.auth, user)
  return refusalOfUser(store.auth, user) ?? (needsMet(store, user!.name, command) ? null : 'PermissionDenied')
}

/** Why this user may not do what needs the role `root`; null if it may. */
export const refusalForRoot = (auth: Auth, user: RequestUser | undefined): AuthRefusal | null => {
  if (!auth.isEnabled) return null
  if (user === undefined) return 'UserEmpty'
  if (!auth.users.has(user.name)) return 'UserNotFound'
  return isRoot(auth, user.name) ? null : 'PermissionDenied'
}

/** The user as of now. It stays as it was if it has another password since, or is another user of the same name. */
export const userNow = (auth: Auth, user: RequestUser | undefined): RequestUser | undefined => {
  const known = user && auth.users.get(user.name)
  return known !== undefined && known.since <= user!.authRevision ? { ...user!, authRevision: auth.revision } : user
}

/** Why this may not be a user; null if it is one. */
export const refusalOfUser = (auth: Auth, user: RequestUser | undefined): AuthRefusal | null => {
  if (!auth.isEnabled) return null
  if (user === undefined) return 'UserEmpty'
  if (user.authRevision < auth.revision) return 'AuthOldRevision'
  return auth.users.has(user.name) ? null : 'PermissionDenied'
}

/** Why a user may not do something with a range; null if it may. */
export type RefusalOfRange = (auth: Auth, user: RequestUser | undefined, range: KeyRange) => AuthRefusal | null

const refusalTo =
  (what: 'READ' | 'WRITE'): RefusalOfRange =>
  (auth, user, range) =>
    refusalOfUser(auth, user) ?? (!auth.isEnabled || may(auth, user!.name, what, range) ? null : 'PermissionDenied')

export const refusalToRead = refusalTo('READ')
export const refusalToWrite = refusalTo('WRITE')

/** Why this user may not see the list of leases; null if it may. It must be able to read each key with a lease. */
export const refusalToList = ({ auth, leases }: Guarded, user: RequestUser | undefined): AuthRefusal | null => {
  const refusal = refusalOfUser(auth, user)
  if (refusal !== null || !auth.isEnabled || isRoot(auth, user!.name)) return refusal
  for (const [, key] of leases.keys.copy().entries()) if (!may(auth, user!.name, 'READ', single(key))) return 'PermissionDenied'
  return null
}

const isRoot = ({ users }: Auth, name: Key): boolean => users.get(name)?.roles.includes(root) === true

const needsMet = (store: Guarded, name: Key, command: KvCommand): boolean => {
  const { auth } = store
  const mayRead = (range: KeyRange): boolean => may(auth, name, 'READ', range)
  const mayWrite = (range: KeyRange): boolean => may(auth, name, 'WRITE', range)
  const mayUse = (lease: LeaseId): boolean => isRoot(auth, name) || keysOfLease(store.leases, lease).map(single).every(mayWrite)
  switch (command._tag) {
    case 'Get':
      return mayRead(single(command.key))
    case 'Range':
      return mayRead(command.range)
    case 'Put':
    case 'Append':
    case 'CompareAndSet': {
      const written = single(command.key)
      const reads = command.prevKv || command._tag === 'CompareAndSet'
      // Who could not end a lease may not add a key to it.
      const lease = command._tag === 'Put' ? command.lease : undefined
      return mayWrite(written) && (!reads || mayRead(written)) && (lease === undefined || mayUse(lease))
    }
    case 'Delete':
      return mayWrite(command.range) && (!command.prevKv || mayRead(command.range))
    case 'Txn': {
      const operations: ReadonlyArray<TxnOp> = [...command.success, ...command.failure]
      return command.compares.every(({ range }: Compare) => mayRead(range)) && operations.every((op) => needsMet(store, name, op))
    }
    case 'RevokeLease':
    case 'RenewLease':
      return mayUse(command.id)
    case 'ShowLease':
      return !command.keys || keysOfLease(store.leases, command.id).map(single).every(mayRead)
    case 'Register':
    case 'GrantLease':
    case 'Decline':
      return true
    default:
      return false
  }
}

/** True if the permissions of the user, taken together, hold the whole range. */
const may = (auth: Auth, name: Key, what: 'READ' | 'WRITE', { start, end }: KeyRange): boolean => {
  if (isRoot(auth, name)) return true
  const permissions = (auth.users.get(name)?.roles ?? [])
    .flatMap((role): ReadonlyArray<Permission> => auth.roles.get(role) ?? [])
    .filter((permission) => permission.may === what || permission.may === 'READWRITE')
  // No key is empty, so a range from the empty key begins with the first key that there can be.
  for (let at = start === '' ? key('\0') : start; ;) {
    const ends = permissions.filter(({ range }) => contains(range, at)).map(({ range }) => range.end)
    if (ends.length === 0) return false
    if (ends.includes(null)) return true
    const last = ends.reduce((a, b) => (a! > b! ? a : b))!
    if (end !== null && end <= last) return true
    at = last
  }
}
