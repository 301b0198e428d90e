import { distinctUntilChanged, EMPTY, endWith, isObservable, map, type Observable, switchMap } from 'rxjs'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import type { Role } from '../../../src/raft/state/role.js'

/**
 * Subscribes to `work$` each time that a server begins to lead, and unsubscribes when it steps down or stops. A plain
 * `switchMap` would let the work outlive a leader that stops, because `role$` then only completes. Completes with
 * `role$`, and fails if the work fails. Throws `InvalidOption`.
 *
 * A leader that is cut off learns that late, so the work may run on two servers for a moment.
 *
 * @example
 * whileLeading(server.role$, interval(1_000)).subscribe(() => server.propose(1))
 */
export const whileLeading = <T>(role$: Observable<Role['_tag']>, work$: Observable<T>): Observable<T> => {
  if (!isObservable(role$)) throw new InvalidOption('role$', 'must be an Observable: write server.role$')
  if (!isObservable(work$)) throw new InvalidOption('work$', 'must be an Observable: wrap a function in defer()')
  return role$.pipe(
    map((role) => role === 'Leader'),
    endWith(false),
    distinctUntilChanged(),
    switchMap((leads) => (leads ? work$ : EMPTY)),
  )
}
