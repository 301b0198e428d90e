import { defer, map, mergeMap, type Observable, of } from 'rxjs'
import type { AuthRefusal, RequestUser } from '../../../../src/products/kv/auth/commands.js'
import { refusalForRoot, refusalOfUser } from '../../../../src/products/kv/auth/rights.js'
import type { Auth } from '../../../../src/products/kv/auth/state.js'
import type { KvAccess, Right } from '../auth/access.js'
import type { Gateway } from '../gateway/gateway.js'
import type { KvServer } from '../server/kvServer.js'
import type { StoreUsers } from '../auth/storeUsers.js'
import type { GrpcCall } from './grpc.js'
import { failure, type Status } from './status.js'

/** What this needs of an `EtcdContext`. */
interface WithUsers {
  readonly server: Pick<KvServer, 'store'>
  readonly gateway: Pick<Gateway, 'members'>
  readonly users: StoreUsers
  readonly access: KvAccess
  readonly timeoutMs: number
}

/** What the client shows to say who it is. Clients of gRPC send `token`, those of etcd's JSON `authorization`. */
export const tokenIn = ({ headers: { token, authorization } }: GrpcCall): string | null => {
  const shown = typeof token === 'string' ? token : authorization
  return typeof shown === 'string' ? shown.replace(/^Bearer /u, '') : null
}

/**
 * Emits the user of a call; undefined without one, or if users are not enabled in the store. Fails if the token is not
 * valid, or if an operator's user has not these rights.
 */
export const userOf = (context: WithUsers, call: GrpcCall, rights: ReadonlyArray<Right>): Observable<RequestUser | undefined> =>
  defer(() => {
    const token = tokenIn(call)
    if (context.users.isReady(token)) return of(checkedUser(context, token, rights))
    return context.users.isKnown$.pipe(
      mergeMap((isKnown) => (isKnown ? context.users.canCheck$(token) : of(false))),
      map((canCheck) => {
        // This server was just started, or is behind. Users may be enabled, and the token may be valid.
        if (!canCheck) throw failure('NoLeader')
        return checkedUser(context, token, rights)
      }),
    )
  })

/** The refusal of an operator's user that has not all these rights. They count until users are enabled in the store. */
export const refusalOfRights = (
  { access, server }: Pick<WithUsers, 'access' | 'server'>,
  token: string | null,
  rights: () => ReadonlyArray<Right>,
): Status | null => {
  if (access.isOpen || server.store().auth.isEnabled) return null
  const denial = rights()
    .map((right) => access.denial(token, right))
    .find((one) => one !== null)
  if (denial === undefined) return null
  return failure(denial._tag === 'Forbidden' ? 'PermissionDenied' : token === null ? 'UserEmpty' : 'InvalidAuthToken')
}

/** The user of a token that this server can check. Throws a `Status` if the token is not valid. */
const checkedUser = (context: WithUsers, token: string | null, rights: ReadonlyArray<Right>): RequestUser | undefined => {
  const refusal = refusalOfRights(context, token, () => rights)
  if (refusal !== null) throw refusal
  const user = context.users.userOf(token)
  if (user === 'InvalidToken') throw failure('InvalidAuthToken')
  return user
}

/** What a call needs that no command of the store does: the rule for users in the store, and the right of others. */
const needs = {
  anyUser: { refusalOf: refusalOfUser, rights: ['read'] },
  backup: { refusalOf: refusalForRoot, rights: ['read'] },
  root: { refusalOf: refusalForRoot, rights: ['operate'] },
} as const

/**
 * Lets a call pass. First this server applies all that was acknowledged before, so that it knows the present users. If
 * there are no users, everyone may.
 */
export const allowed = (context: WithUsers, call: GrpcCall, needed: keyof typeof needs): Observable<void> =>
  allowedBy(context, call, needs[needed].refusalOf, needs[needed].rights)

/** Lets any user pass, by what this server knows. It waits for no leader, also right after a start. */
export const allowedNow = (context: WithUsers, call: GrpcCall): Observable<void> => {
  const token = tokenIn(call)
  return context.users.canCheck$(token).pipe(
    map((canCheck) => {
      if (!canCheck && context.users.userOf(token) === 'InvalidToken') throw failure('NoLeader')
      return checkedUser(context, token, needs.anyUser.rights)
    }),
    map(checked(context, refusalOfUser)),
  )
}

/**
 * Like `allowed`, by what this server knows: for what it answers alone, also without a majority. A server that has
 * found no leader since its start refuses all, since users may have been enabled while it was down.
 */
export const allowedHere = (context: WithUsers, call: GrpcCall, needed: keyof typeof needs): Observable<void> =>
  userOf(context, call, needs[needed].rights).pipe(map(checked(context, needs[needed].refusalOf)))

/** Why a user may not do something; null if it may. */
export type RefusalOf = (auth: Auth, user: RequestUser | undefined) => AuthRefusal | null

/** Like `allowed`, with a rule of its own. */
export const allowedBy = (context: WithUsers, call: GrpcCall, refusalOf: RefusalOf, rights: ReadonlyArray<Right>): Observable<void> =>
  context.gateway.members(context.timeoutMs).pipe(
    mergeMap((outcome) => {
      if (outcome._tag !== 'Listed') throw failure(outcome._tag === 'Overloaded' ? 'TooManyRequests' : 'NoLeader')
      return userOf(context, call, rights)
    }),
    map(checked(context, refusalOf)),
  )

const checked =
  ({ server }: WithUsers, refusalOf: RefusalOf) =>
  (user: RequestUser | undefined): void => {
    const reason = refusalOf(server.store().auth, user)
    if (reason !== null) throw failure(reason)
  }
