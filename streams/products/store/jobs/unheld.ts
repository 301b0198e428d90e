import {
  type BehaviorSubject,
  distinctUntilChanged,
  EMPTY,
  filter,
  interval,
  map,
  type Observable,
  type SchedulerLike,
  switchMap,
  take,
} from 'rxjs'
import { leaderOf, type Server } from '../../../../src/raft/state/server.js'
import { isWritable } from '../../../../src/values/formats.js'
import { isUnheld } from '../../../../src/products/store/log/jobs.js'
import type { ReplicaState } from '../../../../src/products/store/log/replica.js'
import { present } from '../../../base/rx/present.js'

/** A leader's program may subscribe late, and its jobs wait for an activation. */
const graceMs = 30_000

/** Emits a warning, once, if another replica has led for a while, and has not held the job. */
export const warnIfUnheld = (
  name: string,
  server$: Observable<Server>,
  store$: BehaviorSubject<ReplicaState>,
  scheduler: SchedulerLike,
): Observable<string> => {
  const isMissed = (server: Server): boolean =>
    server.lastApplied >= server.commitIndex && isWritable(store$.value) && isUnheld(store$.value.jobs, name, server.currentTerm)
  return server$.pipe(
    map((server) => (server.role._tag === 'Follower' && leaderOf(server) !== null ? server.currentTerm : null)),
    distinctUntilChanged(),
    switchMap((term) => (term === null ? EMPTY : interval(graceMs, scheduler))),
    map(() => present(server$)),
    filter((server): server is Server => server !== null && isMissed(server)),
    take(1),
    map(
      (server) =>
        `The job ${JSON.stringify(name)} does not run, because the leader, ${leaderOf(server)}, has not subscribed to it. Jobs run at the leader: subscribe at every replica.`,
    ),
  )
}
