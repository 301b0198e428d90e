import { EMPTY, type Observable, type SchedulerLike } from 'rxjs'
import { leaderOf, type Server } from '../../../src/raft/state/server.js'
import type { Grace } from '../../../src/service/grace.js'
import type { Beside } from '../loop/sources.js'

/** While `isPatient`, this server starts no election, and drops the pre-votes of others. */
export interface ElectionGrace extends Beside {
  readonly isPatient: () => boolean
}

/**
 * Keeps a leader in office while slow work blocks it. A grace period begins when `graces$` first has it, and ends when
 * `graces$` drops it, or with a timeout which nothing else renews. There is none for a leader whose process has ended,
 * or which asks for votes itself.
 */
export const electionGrace = (
  graces$: Observable<ReadonlyArray<Grace>>,
  server: () => Server | null,
  scheduler: SchedulerLike,
): ElectionGrace => {
  let periods = new Map<object, { readonly term: number; readonly endsAt: number }>()
  graces$.subscribe((graces) => {
    periods = new Map(graces.map(({ marker, term, ms }) => [marker, periods.get(marker) ?? { term, endsAt: scheduler.now() + ms }]))
  })
  const isPatient = (): boolean => {
    const current = periods.size === 0 ? null : server()
    if (current === null || leaderOf(current) === null || current.counters.leaderEndedAt !== null) return false
    return [...periods.values()].some(({ term, endsAt }) => term === current.currentTerm && scheduler.now() < endsAt)
  }
  return {
    isPatient,
    message$: EMPTY,
    takes: (event) => {
      if (event._tag !== 'Received' || event.message._tag !== 'PreVote' || !isPatient()) return false
      if (event.message.from === leaderOf(server()!)) periods.clear()
      return periods.size > 0
    },
  }
}
