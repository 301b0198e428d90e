import { catchError, EMPTY, map, merge, mergeMap, type Observable, type SchedulerLike, scan } from 'rxjs'
import type { Raft } from '../../../server/createRaft.js'
import { defaultClock } from '../../../server/options/options.js'
import type { Happened } from '../dashboard/event.js'
import { refusals } from './refusals.js'
import { emptyEventLog, afterStep } from './stepEvents.js'

/** The events of a server as sentences: its event log, and the callers that it refused. `now` is the wall clock. */
export const happenings = <C, R>(
  { id: server, state$, rejected$ }: Pick<Raft<C, R>, 'id' | 'state$' | 'rejected$'>,
  now: () => number,
  scheduler: SchedulerLike = defaultClock,
): Observable<Happened> => {
  const happened = (severity: Happened['severity'], text: string): Happened => ({ _tag: 'Happened', at: now(), server, severity, text })
  return merge(
    state$.pipe(
      scan(afterStep, emptyEventLog),
      mergeMap(({ events }) => (events.length === 0 ? EMPTY : events.map(({ severity, text }) => happened(severity, text)))),
    ),
    rejected$.pipe(
      refusals({ scheduler }),
      map((text) => happened('Bad', text)),
    ),
  ).pipe(catchError(() => EMPTY))
}
