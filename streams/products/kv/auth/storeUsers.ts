import {
  catchError,
  defer,
  distinctUntilChanged,
  EMPTY,
  filter,
  first,
  ignoreElements,
  map,
  merge,
  type Observable,
  of,
  repeat,
  type SchedulerLike,
  shareReplay,
  skip,
  take,
  takeUntil,
  tap,
  timeout,
  timer,
} from 'rxjs'
import type { RequestUser } from '../../../../src/products/kv/auth/commands.js'
import { type RefusalOfRange, refusalToRead } from '../../../../src/products/kv/auth/rights.js'
import { type Auth, editionOf } from '../../../../src/products/kv/auth/state.js'
import type { KeyRange } from '../../../../src/products/service/key.js'
import { refusalMessage } from '../../../../src/products/kv/result.js'
import type { KvStore } from '../../../../src/products/kv/store.js'
import { wallNowOf } from '../../../base/time/clock.js'
import { WatchError } from '../watchError.js'
import { editionIn, userOf } from './tokens.js'

/** Where users and roles are replicated: the store of a group, or the map of a sharded store. */
export interface WithUsers {
  store(): Pick<KvStore, 'auth'>
  readonly store$: Observable<Pick<KvStore, 'auth'>>
  readonly raft: { readonly leader$?: Observable<unknown>; read$(read: () => true): Observable<{ readonly _tag: string }> }
}

export interface StoreUsersOptions {
  readonly server: WithUsers
  readonly scheduler: SchedulerLike
  /** How long a request may wait until this server knows the users that were there when its token was given. */
  readonly leaderWaitMs: number
}

/** The users in the store, as etcd's API and HTTP need them. */
export interface StoreUsers {
  /** The users and roles, as this server has them. */
  readonly auth: () => Auth
  /**
   * Asks the leader, until it knows, what this server has to apply. Before that, a server that was started again may
   * not know yet that users are enabled. Emits once. Subscribe to it when the server begins to listen.
   */
  readonly known$: Observable<true>
  /** Emits once: true if `known$` has emitted, at once or in time. If it is false, allow nothing. */
  readonly isKnown$: Observable<boolean>
  /** Emits once: true when this server can check the token, which is mostly at once. False if it stays behind. */
  readonly canCheck$: (token: string | null) => Observable<boolean>
  /** True if `isKnown$` and `canCheck$` would emit at once, and both say yes: then nothing needs to wait for them. */
  readonly isReady: (token: string | null) => boolean
  /** The user of a token. Undefined: there is no token, or users are not enabled. */
  readonly userOf: (token: string | null) => RequestUser | 'InvalidToken' | undefined
  /** Ends a watch with a `WatchError` as soon as its user may not read the range. `refusalOf`: or do something else. */
  readonly whileAllowed: <T>(
    user: RequestUser | undefined,
    range: KeyRange,
    refusalOf?: RefusalOfRange,
  ) => (changes$: Observable<T>) => Observable<T>
}

/** Between two questions, while no leader is known. */
const retryMs = 100

export const storeUsers = ({ server, scheduler, leaderWaitMs }: StoreUsersOptions): StoreUsers => {
  const auth$ = server.store$.pipe(
    map(({ auth }) => auth),
    distinctUntilChanged(),
    shareReplay({ bufferSize: 1, refCount: true }),
  )
  let isKnown = false
  const caughtUp$ = defer(() => server.raft.read$(() => true)).pipe(
    catchError(() => EMPTY),
    repeat({ delay: () => merge(timer(retryMs, scheduler), server.raft.leader$?.pipe(skip(1)) ?? []) }),
    first(({ _tag }) => _tag === 'Read'),
  )
  const known$ = caughtUp$.pipe(
    map((): true => (isKnown = true)),
    shareReplay({ bufferSize: 1, refCount: true }),
  )
  const userIn = (token: string): RequestUser | null => userOf(server.store(), token, wallNowOf(scheduler)())
  const isApplied = (token: string | null): boolean => token === null || editionIn(token) <= editionOf(server.store().auth)
  const canCheck$ = (token: string | null): Observable<boolean> =>
    isApplied(token)
      ? of(true)
      : defer(() => {
          let isCaughtUp = false
          const read$ = caughtUp$.pipe(
            tap(() => (isCaughtUp = true)),
            // A shard gets its users from group 0, so it may lack an edition though it has all of its own log.
            ignoreElements(),
          )
          return merge(auth$.pipe(filter(() => isApplied(token))), read$).pipe(
            map(() => true),
            take(1),
            timeout({ first: leaderWaitMs, scheduler, with: () => of(isCaughtUp) }),
          )
        })
  return {
    auth: () => server.store().auth,
    known$,
    isKnown$: merge(known$, timer(leaderWaitMs, scheduler).pipe(map(() => false))).pipe(take(1)),
    isReady: (token) => isKnown && isApplied(token),
    canCheck$,
    userOf: (token) => (token === null || !server.store().auth.isEnabled ? undefined : (userIn(token) ?? 'InvalidToken')),
    whileAllowed: (user, range, refusalOf = refusalToRead) => {
      const denied$ = auth$.pipe(
        map((auth) => {
          const reason = refusalOf(auth, user && { ...user, authRevision: auth.revision }, range)
          if (reason !== null) throw new WatchError({ _tag: 'Denied', message: refusalMessage({ _tag: 'AuthRefused', reason }) })
        }),
        ignoreElements(),
      )
      return (changes$) => changes$.pipe(takeUntil(denied$))
    },
  }
}
