import { catchError, defer, finalize, map, mergeMap, type Observable, of, type OperatorFunction, tap, throwError } from 'rxjs'
import { refusalToList } from '../../../../../src/products/kv/auth/rights.js'
import { noLease } from '../../../../../src/products/kv/ids.js'
import { bytesOfKey } from '../../../../../src/products/service/key.js'
import type { KvAnswer } from '../../../../../src/products/kv/result.js'
import { randomId } from '../../../service/randomId.js'
import { leaseOf } from '../commands.js'
import { execute, type EtcdContext, headerAt } from '../context.js'
import { type Method, streaming, unary } from '../grpc.js'
import { headerResponse } from '../messages/kv.js'
import {
  leaseGrantRequest,
  leaseGrantResponse,
  leaseKeepAliveResponse,
  leaseLeasesRequest,
  leaseLeasesResponse,
  leaseRequest,
  leaseTimeToLiveRequest,
  leaseTimeToLiveResponse,
} from '../messages/lease.js'
import { failure, Status } from '../status.js'
import { allowedBy } from '../users.js'

/** etcd's bounds for a time to live, in seconds. The lower one follows from its default time for an election. */
const minTtl = 2
const maxTtl = 9_000_000_000

/** The number of a new lease. It is positive, as etcd's own are. */
export const drawnId = (random: () => number): bigint => BigInt.asUintN(63, BigInt(`0x${randomId(random)}`)) || 1n

/** The number of a lease, as etcd's clients know it. */
const numberOf = (id: string): bigint => BigInt.asIntN(64, BigInt(`0x${id}`))

const seconds = (ms: number): number => Math.floor(ms / 1_000)

const ended: { readonly ttl: number; readonly grantedTtl: number; readonly keys: ReadonlyArray<Uint8Array> } = {
  ttl: -1,
  grantedTtl: 0,
  keys: [],
}

/** If there is no such lease, `value` is the answer. */
const orEnded =
  <T>(value: () => T) =>
  (source: Observable<T>): Observable<T> =>
    source.pipe(
      catchError((error: unknown) =>
        error instanceof Status && error.message === failure('LeaseNotFound').message ? of(value()) : throwError(() => error),
      ),
    )

/** The most renewals of one call that are in flight. */
const renewalsAtOnce = 256

/**
 * Like `mergeMap`, for renewals: a client may have thousands of leases, and asks for all of them at once. Most of them
 * wait here. All calls together have at most `maxWaiting` renewals, since no more leases can need one.
 */
const renewals = () => {
  let waiting = 0
  return <A, B>(maxWaiting: () => number, renew: (request: A) => Observable<B>): OperatorFunction<A, B> =>
    (request$) =>
      defer(() => {
        let own = 0
        const leave = (count: number): void => {
          own -= count
          waiting -= count
        }
        return request$.pipe(
          tap(() => {
            if (waiting >= maxWaiting()) throw failure('TooManyRequests')
            leave(-1)
          }),
          mergeMap((request) => renew(request).pipe(finalize(() => leave(Math.min(own, 1)))), renewalsAtOnce),
          finalize(() => leave(own)),
        )
      })
}

/** The service Lease. Its times to live are whole seconds. */
export const leaseService = (context: EtcdContext, random: () => number): Readonly<Record<string, Method>> => {
  const fewAtOnce = renewals()
  return {
    LeaseGrant: unary(leaseGrantRequest, leaseGrantResponse, ({ id, ttl }, call) => {
      if (ttl > maxTtl) throw failure('LeaseTtlTooLarge')
      const lease = leaseOf(id === 0n ? drawnId(random) : id)
      const granted = Math.max(ttl, minTtl)
      return execute(context, call, { _tag: 'GrantLease', id: lease, ttlMs: granted * 1_000 }).pipe(
        map(({ revision }) => ({ header: headerAt(context, revision), id: numberOf(lease), ttl: granted, error: '' })),
      )
    }),
    LeaseRevoke: unary(leaseRequest, headerResponse, ({ id }, call) =>
      execute(context, call, { _tag: 'RevokeLease', id: leaseOf(id) }).pipe(
        map(({ revision }) => ({ header: headerAt(context, revision) })),
      ),
    ),
    LeaseKeepAlive: streaming(leaseRequest, leaseKeepAliveResponse, (request$, call) =>
      request$.pipe(
        fewAtOnce(
          () => context.server.store().limits.maxLeases,
          ({ id }) =>
            execute(context, call, { _tag: 'RenewLease', id: leaseOf(id) }).pipe(
              map((answer) => seconds((answer as Extract<KvAnswer, { readonly _tag: 'LeaseRenewed' }>).ttlMs)),
              orEnded(() => 0),
              map((ttl) => ({ header: headerAt(context), id, ttl })),
            ),
        ),
      ),
    ),
    LeaseTimeToLive: unary(leaseTimeToLiveRequest, leaseTimeToLiveResponse, ({ id, keys }, call) =>
      execute(context, call, { _tag: 'ShowLease', id: leaseOf(id), keys }).pipe(
        map((answer) => {
          const shown = answer as Extract<KvAnswer, { readonly _tag: 'LeaseShown' }>
          return { ttl: seconds(shown.leftMs), grantedTtl: seconds(shown.ttlMs), keys: shown.keys.map(bytesOfKey) } as typeof ended
        }),
        orEnded(() => ended),
        map((shown) => ({ header: headerAt(context), id, ...shown })),
      ),
    ),
    LeaseLeases: unary(leaseLeasesRequest, leaseLeasesResponse, (_, call) =>
      // This server first applies what came before the call, so the list has every lease that was granted then.
      allowedBy(context, call, (_auth, user) => refusalToList(context.server.store(), user), ['read']).pipe(
        map(() => {
          const leases = [...context.server.store().leases.leases.inOrderOfUse().entries].filter(([id]) => id !== noLease)
          return { header: headerAt(context), leases: leases.map(([id]) => ({ id: numberOf(id) })) }
        }),
      ),
    ),
  }
}
