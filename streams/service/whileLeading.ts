import { distinctUntilChanged, EMPTY, map, type Observable, switchMap } from 'rxjs'
import type { Role } from '../../src/raft/state/role.js'

/** Subscribes to `work$` whenever this server begins to lead, and unsubscribes when it does not lead any more. */
export const whileLeading = <T>(role$: Observable<Role['_tag']>, work$: Observable<T>): Observable<T> =>
  role$.pipe(
    map((role) => role === 'Leader'),
    distinctUntilChanged(),
    switchMap((leads) => (leads ? work$ : EMPTY)),
  )
