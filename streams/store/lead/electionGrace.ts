import { distinctUntilChanged, EMPTY, map, type Observable, type SchedulerLike } from 'rxjs'
import { leaderOf, type Server } from '../../../src/raft/state/server.js'
import { type AttemptMarker, electionGraceMs } from '../../../src/store/log/attempts.js'
import type { Beside } from '../../raft/loop/sources.js'

/** While `isPatient`, this server starts no election, and drops the pre-votes of others. */
export interface ElectionGrace extends Beside {
  readonly isPatient: () => boolean
}

/**
 * Keeps a leader in office while a slow reducer blocks it. The grace period begins with an attempt marker of the
 * current term, and ends with the entry of that batch, or with a timeout. There is none for a leader whose process has
 * ended, or which asks for votes itself.
 */
export const createElectionGrace = (
  store$: Observable<{ readonly attemptMarkers: ReadonlyArray<AttemptMarker> }>,
  server: () => Server | null,
  scheduler: SchedulerLike,
): ElectionGrace => {
  let marked: { readonly attemptMarkers: ReadonlyArray<AttemptMarker>; readonly at: number } | null = null
  store$
    .pipe(
      map(({ attemptMarkers }) => attemptMarkers),
      distinctUntilChanged(),
    )
    .subscribe((attemptMarkers) => (marked = attemptMarkers.length === 0 ? null : { attemptMarkers, at: scheduler.now() }))
  const isPatient = (): boolean => {
    const current = marked && server()
    if (current === null || leaderOf(current) === null || current.counters.leaderEndedAt !== null) return false
    return scheduler.now() < marked!.at + electionGraceMs(marked!.attemptMarkers, current.currentTerm)
  }
  return {
    isPatient,
    message$: EMPTY,
    takes: (event) => {
      if (event._tag !== 'Received' || event.message._tag !== 'PreVote' || !isPatient()) return false
      if (event.message.from === leaderOf(server()!)) marked = null
      return marked !== null
    },
  }
}
