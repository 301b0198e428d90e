import { distinctUntilKeyChanged, type Observable, type SchedulerLike } from 'rxjs'
import type { Server } from '../../../src/raft/state/server.js'
import { type Note, patienceMsOf } from '../../../src/store/log/notes.js'

/**
 * Makes the function that says if this server waits longer for its leader: from a note of the present term on, until
 * its batch has an entry, or its time is over. It never waits for a leader whose process has ended.
 */
export const patienceOf = (
  store$: Observable<{ readonly notes: ReadonlyArray<Note> }>,
  server: () => Server | null,
  scheduler: SchedulerLike,
): (() => boolean) => {
  let last: { readonly notes: ReadonlyArray<Note>; readonly at: number } = { notes: [], at: 0 }
  store$.pipe(distinctUntilKeyChanged('notes')).subscribe(({ notes }) => (last = { notes, at: notes.length === 0 ? 0 : scheduler.now() }))
  return () => {
    const now = last.notes.length === 0 ? null : server()
    return now?.counters.leaderEndedAt === null && scheduler.now() < last.at + patienceMsOf(last.notes, now.currentTerm)
  }
}
