import { distinctUntilChanged, EMPTY, map, type Observable, type SchedulerLike } from 'rxjs'
import { leaderOf, type Server } from '../../../src/raft/state/server.js'
import { type Note, patienceMsOf } from '../../../src/store/log/attempts.js'
import type { Beside } from '../../raft/loop/sources.js'

/** While it lasts, it keeps pre-votes from this server, so that no impatient one replaces the leader. */
export interface Patience extends Beside {
  readonly isPatient: () => boolean
}

/**
 * A server waits longer for its leader from a note of the present term on, until its batch has an entry, or its time is
 * over. It does not wait for a leader whose process has ended, or which asks for votes itself.
 */
export const patienceOf = (
  store$: Observable<{ readonly notes: ReadonlyArray<Note> }>,
  server: () => Server | null,
  scheduler: SchedulerLike,
): Patience => {
  let noted: { readonly notes: ReadonlyArray<Note>; readonly at: number } | null = null
  store$
    .pipe(
      map(({ notes }) => notes),
      distinctUntilChanged(),
    )
    .subscribe((notes) => (noted = notes.length === 0 ? null : { notes, at: scheduler.now() }))
  const isPatient = (): boolean => {
    const now = noted && server()
    if (now === null || leaderOf(now) === null || now.counters.leaderEndedAt !== null) return false
    return scheduler.now() < noted!.at + patienceMsOf(noted!.notes, now.currentTerm)
  }
  return {
    isPatient,
    message$: EMPTY,
    takes: (event) => {
      if (event._tag !== 'Received' || event.message._tag !== 'PreVote' || !isPatient()) return false
      if (event.message.from === leaderOf(server()!)) noted = null
      return noted !== null
    },
  }
}
