import { randomBytes } from 'node:crypto'
import { either } from 'fp-ts'
import { map, mergeMap, type Observable, of } from 'rxjs'
import type { AuthChange, Permission, RequestUser } from '../../../../../src/products/kv/auth/commands.js'
import { refusalForRoot } from '../../../../../src/products/kv/auth/rights.js'
import { type Auth, root } from '../../../../../src/products/kv/auth/state.js'
import { bytesOfKey, isSingle, type Key } from '../../../../../src/products/service/key.js'
import type { Right } from '../../auth/access.js'
import { logIn } from '../../auth/logIn.js'
import { hashOf } from '../../auth/passwords.js'
import { keyOfName, textOfKey } from '../../text.js'
import { execute, type EtcdContext, headerAt } from '../context.js'
import { type GrpcCall, type Method, unary } from '../grpc.js'
import {
  authenticateResponse,
  authStatusResponse,
  grantPermissionRequest,
  grantRoleRequest,
  nameRequest,
  passwordRequest,
  type Permission as WirePermission,
  revokePermissionRequest,
  revokeRoleRequest,
  roleGetResponse,
  roleListResponse,
  roleRequest,
  userAddRequest,
  userGetResponse,
  userListResponse,
} from '../messages/auth.js'
import { type Header, headerResponse } from '../messages/kv.js'
import { empty } from '../messages/maintenance.js'
import type { Message } from '../protobuf.js'
import { keysOf } from '../ranges.js'
import { failure } from '../status.js'
import { allowedBy, type RefusalOf } from '../users.js'

const wrong = either.left('AuthFailed' as const)

/** Null says that too many passwords wait to be hashed. */
const orBusy = <A>(hashed: A | null): A => {
  if (hashed === null) throw failure('TooManyRequests')
  return hashed
}

/** The service Auth: users, roles, and the tokens of users. `now` is a wall clock, in milliseconds. */
export const authService = (context: EtcdContext, tokenTtlMs: number, now: () => number): Readonly<Record<string, Method>> => ({
  AuthEnable: changing(context, empty, () => ({ _tag: 'EnableAuth', tokenKey: randomBytes(32) })),
  AuthDisable: changing(context, empty, () => ({ _tag: 'DisableAuth' })),
  AuthStatus: unary(empty, authStatusResponse, (_, call) =>
    authFor(context, call, () => null, []).pipe(
      map(({ isEnabled, revision }) => ({ header: headerAt(context), enabled: isEnabled, authRevision: revision })),
    ),
  ),
  Authenticate: unary(passwordRequest, authenticateResponse, ({ name, password }, call) =>
    // A client may still show a token that has ended.
    authFor(context, { ...call, headers: {} }, () => null, []).pipe(
      mergeMap(({ isEnabled }) => {
        // An operator's user has a token already.
        if (!isEnabled && !context.access.isOpen) return of(context.access.knows(name, password) ? either.right(password) : wrong)
        return logIn(
          () => context.server.store(),
          { name, password },
          () => now() + tokenTtlMs,
        )
      }),
      map((token) => {
        if (either.isLeft(token)) throw failure(token.left)
        return { header: headerAt(context), token: token.right }
      }),
    ),
  ),
  ...usersOf(context),
  ...rolesOf(context),
})

const usersOf = (context: EtcdContext): Readonly<Record<string, Method>> => ({
  UserAdd: unary(userAddRequest, headerResponse, ({ name, password, options }, call) => {
    const add = (hash: Uint8Array | null) => change(context, call, { _tag: 'AddUser', name: keyOfName(name), password: hash })
    return options?.noPassword === true ? add(null) : hashOf(password).pipe(map(orBusy), mergeMap(add))
  }),
  UserGet: unary(nameRequest, userGetResponse, ({ name }, call) =>
    authFor(context, call, (all, user) => (user?.name === keyOfName(name) ? null : refusalForRoot(all, user))).pipe(
      map(({ users }) => {
        const user = users.get(keyOfName(name))
        if (user === undefined) throw failure('UserNotFound')
        return { header: headerAt(context), roles: user.roles.map(textOfKey) }
      }),
    ),
  ),
  UserList: listing(context, userListResponse, ({ users }) => users.keys()),
  UserDelete: changing(context, nameRequest, ({ name }) => ({ _tag: 'DeleteUser', name: keyOfName(name) })),
  UserChangePassword: unary(passwordRequest, headerResponse, ({ name, password }, call) =>
    hashOf(password).pipe(
      map(orBusy),
      mergeMap((hash) => change(context, call, { _tag: 'ChangePassword', name: keyOfName(name), password: hash })),
    ),
  ),
  UserGrantRole: changing(context, grantRoleRequest, ({ user, role }) => ({
    _tag: 'GrantRole',
    user: keyOfName(user),
    role: keyOfName(role),
  })),
  UserRevokeRole: changing(context, revokeRoleRequest, ({ user, role }) => ({
    _tag: 'RevokeRole',
    user: keyOfName(user),
    role: keyOfName(role),
  })),
})

const rolesOf = (context: EtcdContext): Readonly<Record<string, Method>> => ({
  RoleAdd: changing(context, nameRequest, ({ name }) => ({ _tag: 'AddRole', name: keyOfName(name) })),
  RoleGet: unary(roleRequest, roleGetResponse, ({ name }, call) => {
    const role = keyOfName(name)
    const has = ({ users }: Auth, user: RequestUser | undefined) =>
      user !== undefined && users.get(user.name)?.roles.includes(role) === true
    return authFor(context, call, (all, user) => (has(all, user) ? null : refusalForRoot(all, user))).pipe(
      map(({ roles }) => {
        const permissions = roles.get(role)
        if (permissions === undefined) throw failure('RoleNotFound')
        return { header: headerAt(context), permissions: role === root ? [everything] : permissions.map(wireOf) }
      }),
    )
  }),
  RoleList: listing(context, roleListResponse, ({ roles }) => roles.keys()),
  RoleDelete: changing(context, roleRequest, ({ name }) => ({ _tag: 'DeleteRole', name: keyOfName(name) })),
  RoleGrantPermission: changing(context, grantPermissionRequest, ({ name, permission }) => {
    if (permission === undefined) throw failure('PermissionNotGiven')
    const may = kinds[permission.type]
    if (permission.key.length === 0 || may === undefined) throw failure('InvalidAuthMgmt')
    return { _tag: 'GrantPermission', role: keyOfName(name), permission: { range: keysOf(permission), may } }
  }),
  RoleRevokePermission: changing(context, revokePermissionRequest, ({ role, ...range }) => {
    if (range.key.length === 0) throw failure('PermissionNotGranted')
    return { _tag: 'RevokePermission', role: keyOfName(role), range: keysOf(range) }
  }),
})

const change = (context: EtcdContext, call: GrpcCall, how: AuthChange): Observable<{ readonly header: Header }> =>
  execute(context, call, { _tag: 'ChangeAuth', change: how }).pipe(map(({ revision }) => ({ header: headerAt(context, revision) })))

/** A method that changes users or roles. */
const changing = <Request>(context: EtcdContext, request: Message<Request>, howOf: (request: Request) => AuthChange): Method =>
  unary(request, headerResponse, (asked, call) => change(context, call, howOf(asked)))

/** What the store has now, for a user against which `refusalOf` gives no reason. */
const authFor = (
  context: EtcdContext,
  call: GrpcCall,
  refusalOf: RefusalOf,
  rights: ReadonlyArray<Right> = ['operate'],
): Observable<Auth> => allowedBy(context, call, refusalOf, rights).pipe(map(() => context.server.store().auth))

const listing = (context: EtcdContext, response: typeof userListResponse, namesIn: (auth: Auth) => Iterable<Key>): Method =>
  unary(empty, response, (_, call) =>
    authFor(context, call, refusalForRoot).pipe(map((all) => ({ header: headerAt(context), names: [...namesIn(all)].map(textOfKey) }))),
  )

const kinds: ReadonlyArray<Permission['may']> = ['READ', 'WRITE', 'READWRITE']

const noBytes = new Uint8Array(0)
const toTheEnd = Uint8Array.of(0)

/** The role `root` has this permission, whatever was granted to it. */
const everything: WirePermission = { type: kinds.indexOf('READWRITE'), key: noBytes, rangeEnd: toTheEnd }

const wireOf = ({ range, may }: Permission): WirePermission => ({
  type: kinds.indexOf(may),
  key: bytesOfKey(range.start),
  rangeEnd: isSingle(range) ? noBytes : range.end === null ? toTheEnd : bytesOfKey(range.end),
})
