import { AsyncSubject, defaultIfEmpty, map, mergeMap, type Observable, of } from 'rxjs'
import { either } from 'fp-ts'
import type { RequestUser } from '../../../../src/products/kv/auth/commands.js'
import { refusalFor, userNow } from '../../../../src/products/kv/auth/rights.js'
import type { OnClock } from '../../../../src/products/kv/command.js'
import { leaseOf } from '../../../../src/products/kv/leases.js'
import type { KvStore } from '../../../../src/products/kv/store.js'
import type { ReadEnding } from '../../../sinks/reading.js'
import { type KvReply, noHistoryYet } from '../reply.js'
import type { LeaseClock } from './leaseClock.js'

export interface OnClockOptions {
  readonly clock: LeaseClock
  readonly store: () => KvStore
  readonly readIndex: () => Observable<ReadEnding<unknown>>
}

/**
 * Answers what the clock of the leases knows, at once and only once. Replays the reply. First a majority confirms that
 * this server leads: the leases of a former leader may have ended.
 */
export const onClock =
  ({ clock, store, readIndex }: OnClockOptions) =>
  (command: OnClock, user: RequestUser | undefined): Observable<KvReply> => {
    const { id } = command
    const ended: KvReply = { _tag: 'LeaseNotFound', id }
    const renewed = (): Observable<KvReply> =>
      clock.renew(id).pipe(
        map((isRenewed): KvReply => {
          const lease = leaseOf(store(), id)
          if (!isRenewed || either.isLeft(lease)) return ended
          return { _tag: 'LeaseRenewed', revision: store().revision, id, ttlMs: lease.right.ttlMs }
        }),
        defaultIfEmpty<KvReply, KvReply>({ _tag: 'Indeterminate' }),
      )
    const shown = (keys: boolean): KvReply => {
      const lease = leaseOf(store(), id)
      const leftMs = clock.leftMs(id)
      if (either.isLeft(lease) || leftMs === null) return ended
      return { _tag: 'LeaseShown', revision: store().revision, ...lease.right, leftMs, keys: keys ? lease.right.keys : [] }
    }
    const reply$ = new AsyncSubject<KvReply>()
    readIndex()
      .pipe(
        mergeMap((event) => {
          if (event._tag === 'Stopped') return of(noHistoryYet)
          if (event._tag !== 'Read') return of(event)
          const reason = refusalFor(store(), userNow(store().auth, user), command)
          if (reason !== null) return of<KvReply>({ _tag: 'AuthRefused', reason })
          return command._tag === 'RenewLease' ? renewed() : of(shown(command.keys))
        }),
      )
      .subscribe(reply$)
    return reply$
  }
