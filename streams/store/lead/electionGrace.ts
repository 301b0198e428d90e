import { distinctUntilChanged, map, type Observable, type SchedulerLike } from 'rxjs'
import type { Server } from '../../../src/raft/state/server.js'
import { gracesOf, type Marked } from '../../../src/store/log/attempts.js'
import { type ElectionGrace, electionGrace } from '../../raft/server/electionGrace.js'

/** In a store, a grace period begins with an attempt marker of a slow reducer or job, and ends with that work. */
export const createElectionGrace = (
  milestone$: Observable<Marked>,
  server: () => Server | null,
  scheduler: SchedulerLike,
): ElectionGrace => {
  const graces$ = milestone$.pipe(
    distinctUntilChanged((a, b) => a.attemptMarkers === b.attemptMarkers && a.jobs === b.jobs),
    map(gracesOf),
  )
  return electionGrace(graces$, server, scheduler)
}
