import {
  concat,
  defer,
  EMPTY,
  interval,
  merge,
  mergeMap,
  type Observable,
  of,
  type SchedulerLike,
  Subscription,
  switchMap,
  throwError,
  timer,
  using,
} from 'rxjs'
import type { KvCommand } from '../../../../src/products/kv/command.js'
import { type LeaseId, leaseId } from '../../../../src/products/kv/ids.js'
import { type LeaseNotFound, refusalMessage } from '../../../../src/products/kv/result.js'
import { randomId } from '../../service/randomId.js'
import type { OnRevoke } from './holding.js'
import { ClientError, type Outcome } from './outcome.js'

/**
 * A lease that this client holds. Give `id` to writes, and their keys are deleted when the lease ends.
 *
 * @example
 * client.lease({ ttlMs: 10_000 }).subscribe(({ id }: HeldLease) => void client.put('servers/a', '10.0.0.7', { lease: id }))
 */
export interface HeldLease {
  readonly id: string
  readonly ttlMs: number
}

export interface LeasingOptions {
  readonly execute: (command: KvCommand, timeoutMs: number) => Observable<Outcome>
  readonly scheduler: SchedulerLike
  readonly random: () => number
  readonly ttlMs: number
  readonly timeoutMs: number
  readonly onRevoke?: OnRevoke
}

/** So many renewals fit into one time to live. A lost one does no harm. */
const renewalsPerTtl = 3
/** A client takes its lease for lost a little early: its clock may be slower than that of the leader. */
const trusted = 0.9

/**
 * Holds a lease for as long as it is subscribed to. Emits it once. Fails with a `ClientError` if it cannot be granted,
 * or when it is lost. When you unsubscribe, it ends, and its keys are deleted.
 *
 *   lease    --h-----------#      h: held; #: no server renewed it in time
 *   grant    g-
 *   renew    -----r--r--r--
 */
export const leasing = ({ execute, scheduler, random, ttlMs, timeoutMs, onRevoke }: LeasingOptions): Observable<HeldLease> =>
  defer(() => {
    const id = leaseId(randomId(random))
    const everyMs = Math.max(1, Math.floor(ttlMs / renewalsPerTtl))
    /** Emits when the command was sent, if it was done. The lease lives at least one time to live longer than that. */
    const confirmed = (command: KvCommand, forMs: number, isFinal: (outcome: Outcome) => boolean): Observable<number> =>
      defer(() => {
        const sentAt = scheduler.now()
        return execute(command, forMs).pipe(
          mergeMap((outcome) => {
            if (outcome._tag === 'Done') return of(sentAt)
            return isFinal(outcome) ? throwError(() => new ClientError(outcome)) : EMPTY
          }),
        )
      })
    const granted$ = confirmed({ _tag: 'GrantLease', id, ttlMs }, timeoutMs, () => true)
    const renewed$ = interval(everyMs, scheduler).pipe(
      mergeMap(() => confirmed({ _tag: 'RenewLease', id }, everyMs, ({ _tag }) => _tag === 'Refused')),
    )
    const lost$ = (grantedAt: number): Observable<never> =>
      concat(of(grantedAt), renewed$).pipe(
        switchMap((sentAt) => timer(Math.max(0, sentAt + trusted * ttlMs - scheduler.now()), scheduler)),
        mergeMap(() => throwError(() => lost(id))),
      )
    const revoke = (): void => {
      const outcome$ = execute({ _tag: 'RevokeLease', id }, timeoutMs)
      outcome$.subscribe()
      onRevoke?.(outcome$)
    }
    return using(
      () => new Subscription(revoke),
      () => granted$.pipe(mergeMap((grantedAt) => merge(of({ id, ttlMs }), lost$(grantedAt)))),
    )
  })

const lost = (id: LeaseId): ClientError => {
  const refusal: LeaseNotFound = { _tag: 'LeaseNotFound', id }
  return new ClientError({ _tag: 'Refused', refusal, message: refusalMessage(refusal) })
}
